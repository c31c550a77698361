package offsite

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/ops/offsite/buckettest"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings/config"
)

func answerWith(status int, body string, header ...string) func(http.ResponseWriter, *http.Request) bool {
	return func(w http.ResponseWriter, r *http.Request) bool {
		_, _ = io.Copy(io.Discard, r.Body)
		for pair := range slices.Chunk(header, 2) {
			w.Header().Set(pair[0], pair[1])
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
		return true
	}
}

func TestFailuresAreToldApart(t *testing.T) {
	const wrongSignature = "<Error><Code>SignatureDoesNotMatch</Code><Message>" + testSecret + "</Message></Error>"
	for name, c := range map[string]struct {
		change    func(*config.Offsite)
		intercept func(http.ResponseWriter, *http.Request) bool
		isOffline bool
		want      Code
	}{
		"a key that may not add": {change: func(o *config.Offsite) { o.KeyID = buckettest.Reader }, want: Refused},
		"a wrong secret":         {intercept: answerWith(403, wrongSignature), want: Refused},
		"another bucket":         {change: func(o *config.Offsite) { o.Bucket = "bocks" }, want: NoSuchBucket},
		"another region":         {change: func(o *config.Offsite) { o.Region = "eu-west-1" }, want: WrongRegion},
		"another region's host":  {intercept: refuseWith(301, "PermanentRedirect"), want: WrongRegion},
		"a clock, by its code":   {intercept: refuseWith(403, "RequestTimeTooSkewed"), want: WrongClock},
		"a clock, by the date":   {intercept: answerWith(403, wrongSignature, "Date", "Mon, 02 Jan 2006 15:04:05 GMT"), want: WrongClock},
		"no internet":            {isOffline: true, want: Offline},
		"a bucket that hangs":    {intercept: hang, want: CutOff},
		"a bucket that cuts off": {intercept: cut, want: CutOff},
		"an outage":              {intercept: answerWith(503, "<html>Bad gateway</html>"), want: Unavailable},
		"a captive portal":       {intercept: answerWith(200, "<html>Log in</html>", "ETag", `"page"`), want: NotS3},
		"a bare 200":             {intercept: answerWith(200, ""), want: NotS3},
		"a web site":             {intercept: answerWith(404, "<html>Not found</html>"), want: NotS3},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWire(t)
			to := settingsFor(buckettest.Adder)
			if c.change != nil {
				c.change(&to)
			}
			w.Intercept(c.intercept)
			w.isOffline.Store(c.isOffline)
			began := time.Now()
			_, err := must(w.network().Bucket(to, testSecret)).test(t.Context())
			if codeOf(err) != c.want || strings.Contains(fmt.Sprint(err), testSecret) || time.Since(began) > probeWithin {
				t.Errorf("%s: %v after %v, want %s", name, err, time.Since(began), c.want)
			}
		})
	}
	for want, cause := range map[Code]error{WrongClock: x509.CertificateInvalidError{Reason: x509.Expired}, Untrusted: x509.UnknownAuthorityError{}} {
		if got := transportFailure(&tls.CertificateVerificationError{Err: cause}, false); got.Code != want {
			t.Errorf("%T gives %v, want %s", cause, got, want)
		}
	}
}

func TestVersioningIsCheckedWhereTheKeyMay(t *testing.T) {
	for _, c := range []struct {
		keyID         string
		isUnversioned bool
		want          Versioning
	}{
		{buckettest.Asker, false, VersioningOn},
		{buckettest.Asker, true, VersioningOff},
		{buckettest.Adder, false, VersioningUnchecked},
		{buckettest.Adder, true, VersioningDoubtful},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWire(t)
			w.IsUnversioned = c.isUnversioned
			if got, err := w.open(c.keyID).test(t.Context()); got != c.want {
				t.Errorf("%+v: %q, %v", c, got, err)
			}
		})
	}
}

func TestOnlyTheTypedHostAndCredential(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "of-the-environment")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "of-the-environment")
	synctest.Test(t, func(t *testing.T) {
		w := newWire(t)
		if _, err := w.network().Bucket(settingsFor(buckettest.Adder), ""); codeOf(err) != NoSecret {
			t.Errorf("without a secret: %v", err)
		}
		w.Intercept(answerWith(307, "", "Location", "http://elsewhere.test/", "X-Amz-Bucket-Region", "eu-west-1"))
		b := w.open(buckettest.Adder)
		if _, err := b.probe(t.Context()); err == nil {
			t.Error("a redirect counts as an upload")
		}
		if requests := w.Requests(); !slices.Equal(w.dialed, []string{"bucket.test:80"}) || !strings.Contains(requests[0], "Credential=adder/") {
			t.Errorf("dialed %q, and sent %q", w.dialed, requests)
		}
	})
}

// lastRequest is a transport that sends nothing.
type lastRequest struct{ *http.Request }

func (l *lastRequest) RoundTrip(r *http.Request) (*http.Response, error) {
	l.Request = r
	return nil, errors.New("not sent")
}

// The region xx-new-1 is newer than the library.
func TestHostAndRegionFollowTheAddress(t *testing.T) {
	for _, c := range []struct{ address, bucket, wantFolder, wantRegion string }{
		{"https://s3.mx-central-1.amazonaws.com", "books", "books.s3.mx-central-1.amazonaws.com/", "mx-central-1"},
		{"https://s3.dualstack.eu-west-1.amazonaws.com", "books", "books.s3.dualstack.eu-west-1.amazonaws.com/", "eu-west-1"},
		{"https://s3.xx-new-1.amazonaws.com", "books", "books.s3.xx-new-1.amazonaws.com/", "xx-new-1"},
		{"https://s3.xx-new-1.amazonaws.com", "my.books", "s3.xx-new-1.amazonaws.com/my.books/", "xx-new-1"},
		{"https://s3.amazonaws.com", "books", "books.s3.amazonaws.com/", "us-east-1"},
		{"https://S3.us-west-004.provider.test/", "books", "s3.us-west-004.provider.test/books/", "us-west-004"},
		{"https://s3.home.provider.test:9000", "books", "s3.home.provider.test:9000/books/", "us-east-1"},
	} {
		sent := new(lastRequest)
		network := Network{Check: anyAddress, Transport: sent}
		b := must(network.Bucket(config.Offsite{URL: c.address, Bucket: c.bucket, KeyID: "id"}, testSecret))
		if _, err := b.probe(t.Context()); codeOf(err) != Offline {
			t.Fatalf("%+v: %v", c, err)
		}
		isAddressed := sent.Host == sent.URL.Host && strings.HasPrefix(sent.URL.String(), "https://"+c.wantFolder+rootFolder)
		signature := sent.Header.Get("Authorization")
		if !isAddressed || !strings.Contains(signature, "/"+c.wantRegion+"/s3/") {
			t.Errorf("%+v: %s for the host %s, with %s", c, sent.URL, sent.Host, signature)
		}
	}
}

// Some buckets let a key add an object, and never replace one.
func TestNothingIsOverwritten(t *testing.T) {
	inShop(t, func(s *testShop) {
		var taken sync.Map
		s.wire.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method != http.MethodPut {
				return false
			}
			_, isTaken := taken.LoadOrStore(r.URL.Path, true)
			return isTaken && refuseWith(403, "AccessDenied")(w, r)
		})
		for range 2 {
			if err := s.Ask(s.t.Context()); err != nil {
				s.t.Fatal(err)
			}
			s.wait(0)
		}
		s.wantBackups(2, "after two tests")
	})
}

// wholeLength is that of a backup with an archive of one block.
const wholeLength = 168 + 16 + 512 + 16

func newKeyPair() (secret, public string) {
	secret, public, err := whole.NewKey()
	check(err)
	return secret, public
}

func hoursOf(versions []Version, since time.Time) (hours []int) {
	for _, v := range versions {
		hours = append(hours, int(v.At.Sub(since)/time.Hour))
	}
	return hours
}

func TestSearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWire(t)
		start := time.Date(2031, 5, 1, 0, 0, 0, 0, time.UTC) // far from the box's clock
		secret, public := newKeyPair()
		_, othersPublic := newKeyPair()
		add := func(hour int, o buckettest.Object) {
			o.At = start.Add(time.Duration(hour) * time.Hour)
			w.Add(o)
		}
		backup := append([]byte(whole.Magic), make([]byte, wholeLength-len(whole.Magic))...)
		deleted := newObjectKey(public)
		overwritten := newObjectKey(public)
		add(1, buckettest.Object{Key: deleted, Body: backup})
		add(2, buckettest.Object{Key: overwritten, Body: backup})
		add(3, buckettest.Object{Key: newObjectKey(public), Body: backup})
		add(4, buckettest.Object{Key: newObjectKey(othersPublic), Body: backup})
		add(5, buckettest.Object{Key: deleted, Size: wholeLength, IsDeleteMarker: true})
		add(6, buckettest.Object{Key: newObjectKey(public), Body: backup[:600]})
		add(7, buckettest.Object{Key: folderOf(public) + "<b>20300101T000000Z.tar.age", Body: backup})
		add(8, buckettest.Object{Key: overwritten, Body: append([]byte("SQLite format 3\x00"), backup[16:]...)})

		b := w.open(buckettest.Reader)
		all := must(b.Find(t.Context(), must(NewSearch(secret, time.Time{}))))
		if got := hoursOf(all.Versions, start); !slices.Equal(got, []int{8, 3, 2, 1}) || !all.IsComplete() || all.HasEarlier {
			t.Fatalf("the hours are %v in %+v", got, all)
		}
		early := must(b.Find(t.Context(), must(NewSearch(secret, start.Add(3*time.Hour)))))
		if got := hoursOf(early.Versions, start); !slices.Equal(got, []int{2, 1}) {
			t.Errorf("before hour 3 they are %v", got)
		}
		var got []byte
		save := func(r io.Reader) (err error) { got, err = io.ReadAll(r); return err }
		for _, v := range early.Versions {
			if err := b.Download(t.Context(), v, save); err != nil || !bytes.Equal(got, backup) {
				t.Errorf("%+v: %d bytes, %v", v, len(got), err)
			}
		}
		if err := b.Download(t.Context(), all.Versions[0], save); !errors.Is(err, whole.ErrNoBackup) {
			t.Errorf("a bare database: %v", err)
		}
		if err := b.Download(t.Context(), Version{Key: deleted, ID: "expired"}, save); codeOf(err) != Gone {
			t.Errorf("an expired version: %v", err)
		}
		w.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			w.Header().Set("Last-Modified", start.Format(http.TimeFormat))
			_, _ = w.Write(backup[:100])
			_ = http.NewResponseController(w).Flush()
			return hang(w, r)
		})
		if err := b.Download(t.Context(), early.Versions[0], save); codeOf(err) != CutOff {
			t.Errorf("a download that stands still: %v", err)
		}
		if _, err := b.Find(t.Context(), must(NewSearch(secret, time.Time{}))); codeOf(err) != CutOff {
			t.Errorf("a listing that stands still: %v", err)
		}
		w.Intercept(nil)
		if _, err := w.open(buckettest.Adder).Find(t.Context(), must(NewSearch(secret, time.Time{}))); codeOf(err) != Refused {
			t.Errorf("with the box's key: %v", err)
		}
	})
}

// Cloudflare R2 keeps no versions, and says so with status 501.
func TestSearchWithoutVersions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWire(t)
		secret, public := newKeyPair()
		key := newObjectKey(public)
		listing := fmt.Sprintf("<ListBucketResult><Contents><Key>%s</Key><Size>%d</Size></Contents></ListBucketResult>", key, wholeLength)
		w.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Query().Has("versions") {
				return refuseWith(501, "NotImplemented")(w, r)
			}
			return answerWith(200, listing)(w, r)
		})
		s, err := w.open(buckettest.Reader).Find(t.Context(), must(NewSearch(secret, time.Time{})))
		if err != nil || !s.IsComplete() || len(s.Versions) != 1 || s.Versions[0].Key != key {
			t.Errorf("%+v, %v", s, err)
		}
	})
}

// A thief has flooded the folder with names that come first, and with versions of one name.
func TestSearchIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWire(t)
		start := time.Now()
		secret, public := newKeyPair()
		theft := start.Add(40 * time.Hour)
		for hour := range 40 {
			w.Add(buckettest.Object{Key: newObjectKey(public), Size: wholeLength, At: start.Add(time.Duration(hour) * time.Hour)})
		}
		for i := range 150 {
			w.Add(buckettest.Object{Key: fmt.Sprint(folderOf(public), "0", i), At: theft})
			w.Add(buckettest.Object{Key: folderOf(public) + strings.Repeat("2", 26) + whole.Suffix, Size: wholeLength, At: theft})
		}
		b := w.open(buckettest.Reader)
		s := must(NewSearch(secret, theft))
		for rounds := 0; !s.IsComplete(); rounds++ {
			before := len(w.Requests())
			s = must(b.find(t.Context(), s, 25))
			if pages := len(w.Requests()) - before; pages > 2 || rounds > 20 {
				t.Fatalf("round %d reads %d pages", rounds, pages)
			}
		}
		if got := hoursOf(s.Versions, start); len(got) != mostOffered || got[0] != 39 || got[mostOffered-1] != 10 || !s.HasEarlier {
			t.Errorf("the hours are %v", got)
		}

		w.Intercept(answerWith(200, "<ListVersionsResult><Name>"+strings.Repeat("x", mostResponse)+"</Name></ListVersionsResult>"))
		if _, err := b.Find(t.Context(), must(NewSearch(secret, theft))); codeOf(err) != NotS3 {
			t.Errorf("an endless page: %v", err)
		}
	})
}
