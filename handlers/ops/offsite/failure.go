package offsite

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"comanda/schema/translate"
)

// Code is the cause of a Failure. The console has a text for each.
type Code string

// The causes at the bucket, or on the way to it.
const (
	BadAddress   Code = "bad_address"
	Offline      Code = "offline"
	Untrusted    Code = "untrusted" // its certificate
	WrongClock   Code = "wrong_clock"
	WrongRegion  Code = "wrong_region"
	NoSuchBucket Code = "no_such_bucket"
	Refused      Code = "refused"
	Unavailable  Code = "unavailable"
	CutOff       Code = "cut_off" // or it hangs
	NotS3        Code = "not_s3"
	Gone         Code = "gone" // a version that was listed
)

// The causes on the box.
const (
	Grounded   Code = "grounded"
	Keyless    Code = "keyless"
	NoSecret   Code = "no_secret"
	NoRoom     Code = "no_room"
	NotMade    Code = "not_made"
	OverBudget Code = "over_budget" // retries have used the day's bytes up
	Flawed     Code = "flawed"      // the backup was uploaded, and lacks something
)

// Failure is why a request or an upload has failed. The zero value is none.
type Failure struct {
	Code   Code   `json:"code"`
	Detail string `json:"detail"` // in English; it holds no secret, and no message of the bucket
}

func (f Failure) Error() string { return strings.TrimSuffix(string(f.Code)+": "+f.Detail, ": ") }

func failure(code Code, cause error) Failure {
	return Failure{Code: code, Detail: fmt.Sprintf("%.300s", translate.Text(cause))}
}

// codeOf is "" unless the error is a Failure.
func codeOf(err error) Code {
	f, _ := errors.AsType[Failure](err)
	return f.Code
}

// isTransient reports whether the same request may succeed in a moment.
func isTransient(err error) bool {
	code := codeOf(err)
	return code == Offline || code == CutOff || code == Unavailable
}

// transportFailure classifies a request that got no response.
func transportFailure(err error, wasConnected bool) Failure {
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	switch {
	case isInvalid && invalid.Reason == x509.Expired: // also one that is not valid yet
		return failure(WrongClock, err)
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return failure(Untrusted, err)
	case errors.As(err, new(tls.RecordHeaderError)):
		return failure(NotS3, err)
	case wasConnected:
		return failure(CutOff, err)
	}
	return failure(Offline, err)
}

// mostSkew is how far S3 lets the time of a signature differ from its own.
const mostSkew = 15 * time.Minute

// plainWord matches the parts of a response that may be repeated: a code or a region.
var plainWord = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9._-]{0,59}$`)

// responseFailure classifies an error response. skew is the distance between the box's clock and the response's date.
func responseFailure(res minio.ErrorResponse, method string, skew time.Duration) Failure {
	if !plainWord.MatchString(res.Code) { // the library puts the status line there
		res.Code = ""
	}
	detail := strings.TrimSpace(fmt.Sprintf("HTTP %d %s", res.StatusCode, res.Code))
	isDenied := res.StatusCode == http.StatusUnauthorized || res.StatusCode == http.StatusForbidden
	switch res.Code {
	case "RequestTimeTooSkewed":
		return Failure{WrongClock, detail}
	case "AuthorizationHeaderMalformed", "InvalidRegion", "PermanentRedirect", "TemporaryRedirect", "IllegalLocationConstraintException":
		if plainWord.MatchString(res.Region) {
			detail += ", region " + res.Region
		}
		return Failure{WrongRegion, detail}
	case "NoSuchBucket", "InvalidBucketName":
		return Failure{NoSuchBucket, detail}
	case "NoSuchKey", "NoSuchVersion":
		if method != http.MethodGet { // the library's name for any 404 that is not S3's
			return Failure{NotS3, "HTTP 404"}
		}
		return Failure{Gone, detail}
	case "RequestTimeout", "IncompleteBody", "BadDigest", "XAmzContentSHA256Mismatch", "NoSuchUpload":
		return Failure{CutOff, detail}
	case "InternalError", "SlowDown": // the end of a multipart upload gives them with status 200
		return Failure{Unavailable, detail}
	}
	switch {
	case isDenied && skew > mostSkew: // some services call that a wrong signature
		return Failure{WrongClock, detail}
	case res.StatusCode == http.StatusTooManyRequests, res.StatusCode >= 500 && res.StatusCode != http.StatusNotImplemented:
		return Failure{Unavailable, detail}
	case isDenied, res.Code != "":
		return Failure{Refused, detail}
	}
	return Failure{NotS3, detail}
}
