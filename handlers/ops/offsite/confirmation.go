package offsite

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
)

// countedBody counts the bytes that the transport has read of a request's body.
type countedBody struct {
	io.ReadCloser
	bytes atomic.Int64
}

func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.bytes.Add(int64(n))
	return n, err
}

// checkConfirmation says why a PUT's status 200 does not show that the bucket has the whole body, or returns the zero value.
func checkConfirmation(req *http.Request, res *http.Response, sentBytes int64) Failure {
	isWebPage := strings.HasPrefix(res.Header.Get("Content-Type"), "text/html") && res.ContentLength > 0
	if isWebPage || res.Header.Get("ETag") == "" { // a captive portal answers 200 too
		return Failure{NotS3, "HTTP 200 that confirms no upload"}
	}
	body, err := io.ReadAll(io.LimitReader(res.Body, 64<<10))
	if err != nil {
		return failure(CutOff, err)
	}
	isPart := req.URL.Query().Has("partNumber") // the bucket checks its ETag when it joins the parts
	switch {
	case bytes.Contains(body, []byte("<Error")):
		return Failure{Unavailable, "HTTP 200 with an error in its body"}
	case sentBytes < req.ContentLength:
		return Failure{CutOff, "HTTP 200 before the upload had ended"}
	case !isPart && contradictsChecksum(req, res): // the system's buffers may have taken bytes that the bucket never read
		return Failure{CutOff, "HTTP 200 with an ETag that is not the upload's"}
	}
	return Failure{}
}

// compositeETag is that of an object which the service has stored in parts.
var compositeETag = regexp.MustCompile(`^[0-9a-f]{32}-\d+$`)

// contradictsChecksum compares the ETag with the body's MD5, which it is unless the service encrypts or splits the object.
func contradictsChecksum(req *http.Request, res *http.Response) bool {
	for name := range res.Header {
		if strings.Contains(strings.ToLower(name), "-encryption") {
			return false
		}
	}
	tag := strings.ToLower(strings.Trim(strings.TrimPrefix(res.Header.Get("ETag"), "W/"), `"`))
	sum, _ := base64.StdEncoding.DecodeString(req.Header.Get("Content-Md5")) // put has encoded it
	return tag != hex.EncodeToString(sum) && !compositeETag.MatchString(tag)
}
