// Package buckettest is an S3 bucket in memory, for tests. It checks rights, the region and checksums, and no signature:
// the test against SeaweedFS does that.
package buckettest

import (
	"bytes"
	"cmp"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"html"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// The bucket's name and region, and the ids of its access keys.
const (
	Name   = "books"
	Region = "us-east-1"

	Adder  = "adder"  // may only add objects
	Asker  = "asker"  // may also ask about versioning
	Reader = "reader" // may only list and read
)

// Object is one version, or a delete marker.
type Object struct {
	Key, Version   string
	At             time.Time
	Body           []byte
	Size           int64
	IsDeleteMarker bool
}

// Bucket is an http.Handler for path-style requests. Set its fields before the first request.
type Bucket struct {
	IsUnversioned bool
	DropsBodies   bool // so that a benchmark measures only the client's memory

	mu        sync.Mutex
	objects   []Object // oldest first
	parts     map[string][]Object
	requests  []string
	intercept func(http.ResponseWriter, *http.Request) bool
}

// Intercept has a function see each request first, and answer it if it returns true. nil ends that.
func (b *Bucket) Intercept(intercept func(http.ResponseWriter, *http.Request) bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.intercept = intercept
}

// Add adds a version, and returns its id. At defaults to now, and Size to that of Body.
func (b *Bucket) Add(o Object) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	o.Version = fmt.Sprint("v", len(b.objects))
	o.Size = cmp.Or(o.Size, int64(len(o.Body)))
	if o.At.IsZero() {
		o.At = time.Now()
	}
	b.objects = append(b.objects, o)
	return o.Version
}

// Backups are the versions whose keys end as those of backups do, oldest first.
func (b *Bucket) Backups() []Object {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(b.objects), func(o Object) bool { return !strings.HasSuffix(o.Key, ".tar.age") })
}

// Requests has the first line and the headers of each request so far.
func (b *Bucket) Requests() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.requests)
}

// Refuse writes an error of S3.
func Refuse(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>a message</Message><Region>%s</Region></Error>", code, Region)
}

var credential = regexp.MustCompile(`Credential=([^/]+)/\d+/([^/]+)/`)

func (b *Bucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	b.requests = append(b.requests, fmt.Sprint(r.Method, " ", r.URL, " ", r.Header))
	intercept := b.intercept
	b.mu.Unlock()
	if intercept != nil && intercept(w, r) {
		return
	}
	sent, isWhole := b.readBody(r)
	name, key, _ := strings.Cut(r.URL.Path[1:], "/")
	signed := credential.FindStringSubmatch(r.Header.Get("Authorization"))
	switch {
	case signed == nil:
		Refuse(w, http.StatusForbidden, "AccessDenied")
	case name != Name:
		Refuse(w, http.StatusNotFound, "NoSuchBucket")
	case signed[2] != Region:
		Refuse(w, http.StatusBadRequest, "AuthorizationHeaderMalformed")
	case !may(signed[1], r):
		Refuse(w, http.StatusForbidden, "AccessDenied")
	case !isWhole:
		Refuse(w, http.StatusBadRequest, "BadDigest")
	case r.Method == http.MethodGet:
		b.read(w, r, key)
	default:
		sent.Key = key
		b.write(w, r, sent)
	}
}

func may(keyID string, r *http.Request) bool {
	switch {
	case r.Method == http.MethodPut, r.Method == http.MethodPost:
		return keyID == Adder || keyID == Asker
	case r.Method != http.MethodGet:
		return false
	case r.URL.Query().Has("versioning"):
		return keyID == Asker
	}
	return keyID == Reader
}

func (b *Bucket) readBody(r *http.Request) (o Object, isWhole bool) {
	var body bytes.Buffer
	sum := md5.New()
	to := io.MultiWriter(sum, &body)
	if b.DropsBodies {
		to = sum
	}
	size, err := io.Copy(to, r.Body)
	fits := r.Method != http.MethodPut || r.Header.Get("Content-Md5") == base64.StdEncoding.EncodeToString(sum.Sum(nil))
	return Object{Body: body.Bytes(), Size: size}, err == nil && fits
}

func (b *Bucket) write(w http.ResponseWriter, r *http.Request, sent Object) {
	query := r.URL.Query()
	sum, _ := base64.StdEncoding.DecodeString(r.Header.Get("Content-Md5")) // readBody has checked that of a PUT
	w.Header().Set("ETag", fmt.Sprintf(`"%x"`, sum))
	switch {
	case query.Has("uploads"):
		fmt.Fprint(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
	case query.Has("partNumber"):
		number, _ := strconv.Atoi(query.Get("partNumber"))
		b.keepPart(number, sent)
	case query.Has("uploadId"):
		b.confirm(w, b.joinParts(sent.Key))
		fmt.Fprintf(w, "<CompleteMultipartUploadResult><Bucket>%s</Bucket></CompleteMultipartUploadResult>", Name)
	default:
		b.confirm(w, sent)
	}
}

func (b *Bucket) confirm(w http.ResponseWriter, o Object) {
	if version := b.Add(o); !b.IsUnversioned {
		w.Header().Set("X-Amz-Version-Id", version)
	}
}

func (b *Bucket) keepPart(number int, part Object) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.parts == nil {
		b.parts = map[string][]Object{}
	}
	b.parts[part.Key] = append(b.parts[part.Key][:number-1], part)
}

func (b *Bucket) joinParts(key string) Object {
	b.mu.Lock()
	defer b.mu.Unlock()
	joined := Object{Key: key}
	for _, part := range b.parts[key] {
		joined.Body = append(joined.Body, part.Body...)
		joined.Size += part.Size
	}
	return joined
}

func (b *Bucket) read(w http.ResponseWriter, r *http.Request, key string) {
	b.mu.Lock()
	all := slices.Clone(b.objects)
	b.mu.Unlock()
	query := r.URL.Query()
	i := slices.IndexFunc(all, func(o Object) bool { return o.Key == key && o.Version == query.Get("versionId") })
	switch {
	case query.Has("versioning") && b.IsUnversioned:
		fmt.Fprint(w, "<VersioningConfiguration/>")
	case query.Has("versioning"):
		fmt.Fprint(w, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	case query.Has("versions"):
		listVersions(w, all, query.Get("prefix"), query.Get("key-marker"), query.Get("version-id-marker"))
	case i < 0:
		Refuse(w, http.StatusNotFound, "NoSuchVersion")
	default:
		w.Header().Set("Last-Modified", all[i].At.UTC().Format(http.TimeFormat))
		w.Header().Set("Content-Length", strconv.Itoa(len(all[i].Body)))
		_, _ = w.Write(all[i].Body)
	}
}

// listVersions lists by key, and the versions of a key newest first. Its pages are short, so that a few objects fill several.
func listVersions(w io.Writer, all []Object, prefix, afterKey, afterVersion string) {
	const pageSize = 20
	slices.Reverse(all)
	slices.SortStableFunc(all, func(a, b Object) int { return cmp.Compare(a.Key, b.Key) })
	marker := slices.IndexFunc(all, func(o Object) bool { return o.Key == afterKey && o.Version == afterVersion })
	all = slices.DeleteFunc(all[marker+1:], func(o Object) bool {
		return !strings.HasPrefix(o.Key, prefix) || (marker < 0 && o.Key <= afterKey)
	})
	fmt.Fprint(w, "<ListVersionsResult>")
	if len(all) > pageSize {
		all = all[:pageSize]
		last := all[pageSize-1]
		fmt.Fprintf(w, "<IsTruncated>true</IsTruncated><NextKeyMarker>%s</NextKeyMarker><NextVersionIdMarker>%s</NextVersionIdMarker>", html.EscapeString(last.Key), last.Version)
	}
	for _, o := range all {
		element := "Version"
		if o.IsDeleteMarker {
			element = "DeleteMarker"
		}
		fmt.Fprintf(w, "<%s><Key>%s</Key><VersionId>%s</VersionId><LastModified>%s</LastModified><Size>%d</Size></%[1]s>",
			element, html.EscapeString(o.Key), o.Version, o.At.UTC().Format(time.RFC3339Nano), o.Size)
	}
	fmt.Fprint(w, "</ListVersionsResult>")
}
