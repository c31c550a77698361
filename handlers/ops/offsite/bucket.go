package offsite

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
	"github.com/minio/minio-go/v7/pkg/signer"

	"comanda/handlers/settings/config"
)

// Network is the way to buckets. Package app makes it of the egress rules that hold for targets.
type Network struct {
	Check     func(address string, plainHTTP bool) error
	Transport http.RoundTripper
}

// Bucket is a bucket with a credential. It is safe for concurrent use. The errors of its requests are Failures.
type Bucket struct {
	endpoint      *url.URL
	name, region  string
	keyID, secret string
	transport     http.RoundTripper
}

// Bucket makes no request. It ignores SecretFile.
func (n Network) Bucket(c config.Offsite, secret string) (*Bucket, error) {
	if key := c.InvalidKey(); key != "" {
		return nil, Failure{BadAddress, key}
	}
	if secret == "" { // the library would send its requests unsigned
		return nil, Failure{Code: NoSecret}
	}
	if err := n.Check(c.URL, c.InsecureHTTP); err != nil {
		return nil, failure(BadAddress, err)
	}
	endpoint, err := url.Parse(strings.ToLower(c.URL))
	if err != nil {
		return nil, failure(BadAddress, err)
	}
	b := &Bucket{endpoint: endpoint, name: c.Bucket, region: c.Region, keyID: c.KeyID, secret: secret, transport: n.Transport}
	if b.region == "" { // or the library would ask for it, which a credential that only adds may not
		b.region = regionOf(endpoint)
	}
	return b, nil
}

// regionInHost matches hosts such as s3.us-west-004.backblazeb2.com.
var regionInHost = regexp.MustCompile(`^s3\.([a-z0-9]+(?:-[a-z0-9]+)+)\.[^.]+\.[^.]+`)

func regionOf(endpoint *url.URL) string {
	if region := s3utils.GetRegionFromURL(*endpoint); region != "" {
		return region
	}
	if m := regionInHost.FindStringSubmatch(endpoint.Hostname()); m != nil {
		return m[1]
	}
	return "us-east-1" // a service without regions expects this one
}

// mostResponse bounds any response but a download. A page of a listing has about 500 KB.
const mostResponse = 8 << 20

// client is the library for one operation.
func (b *Bucket) client(mostBytes int64) (*minio.Core, *guard, error) {
	g := &guard{bucket: b, mostBytes: mostBytes}
	core, err := minio.NewCore(b.endpoint.Host, &minio.Options{
		Creds:      credentials.NewStaticV4(b.keyID, b.secret, ""),
		Secure:     b.endpoint.Scheme == "https",
		Region:     b.region,
		Transport:  g,
		MaxRetries: 1, // one try: retries count against the day's budget, so they are ours
	})
	if err != nil {
		return nil, nil, failure(BadAddress, err)
	}
	core.SetS3EnableDualstack(strings.Contains(b.endpoint.Host, ".dualstack."))
	return core, g, nil
}

// toTypedHost addresses a request to the typed host, and signs it anew if it was not. For Amazon the library takes the host
// from its own table of regions, and would send the requests for a newer region to us-east-1.
func (b *Bucket) toTypedHost(req *http.Request) *http.Request {
	typed := *b.endpoint
	if s3utils.IsVirtualHostSupported(typed, b.name) {
		typed.Host = b.name + "." + typed.Host
	}
	if req.URL.Hostname() == typed.Hostname() {
		return req
	}
	req = req.Clone(req.Context())
	req.URL.Host = typed.Host
	req.Host = typed.Host
	return signer.SignV4(*req, b.keyID, b.secret, "", b.region)
}

// call runs one request, which may take some time at most.
func (b *Bucket) call(ctx context.Context, within time.Duration, request func(context.Context, *minio.Core) error) error {
	core, g, err := b.client(mostResponse)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	return g.explain(request(ctx, core))
}

// Versioning says whether a bucket keeps an object that is overwritten. The zero value is not known.
type Versioning string

// The last two are for a credential that may not ask.
const (
	VersioningOn        Versioning = "on"
	VersioningOff       Versioning = "off"
	VersioningUnchecked Versioning = "unchecked" // an upload got a version id, which some services give without versioning too
	VersioningDoubtful  Versioning = "doubtful"  // an upload got none
)

// versioning asks the bucket. versionID is that of an upload.
func (b *Bucket) versioning(ctx context.Context, versionID string) Versioning {
	var answer minio.BucketVersioningConfiguration
	err := b.call(ctx, responseTimeout, func(ctx context.Context, core *minio.Core) (err error) {
		answer, err = core.GetBucketVersioning(ctx, b.name)
		return err
	})
	if err == nil {
		if answer.Enabled() {
			return VersioningOn
		}
		return VersioningOff
	}
	switch {
	case isTransient(err), ctx.Err() != nil:
		return ""
	case versionID == "" || versionID == "null":
		return VersioningDoubtful
	}
	return VersioningUnchecked
}

const (
	rootFolder = "comanda/"

	// probeWithin ends a test early enough for its page to be answered.
	probeWithin = 20 * time.Second
)

// probe uploads a few random bytes. Their name is new each time, since a bucket may let a key add and not overwrite.
func (b *Bucket) probe(ctx context.Context) (versionID string, err error) {
	ctx, cancel := context.WithTimeout(ctx, probeWithin)
	defer cancel()
	text := rand.Text()
	key := rootFolder + "test-" + strings.ToLower(rand.Text())
	return b.put(ctx, key, io.NewSectionReader(strings.NewReader(text), 0, int64(len(text))))
}

// test is probe with a look at the versioning.
func (b *Bucket) test(ctx context.Context) (Versioning, error) {
	ctx, cancel := context.WithTimeout(ctx, probeWithin)
	defer cancel()
	versionID, err := b.probe(ctx)
	if err != nil {
		return "", err
	}
	return b.versioning(ctx, versionID), nil
}

// isUnimplemented reports whether a service lacks an operation.
func isUnimplemented(err error) bool {
	res, _ := errors.AsType[minio.ErrorResponse](err)
	return res.StatusCode == http.StatusNotImplemented
}
