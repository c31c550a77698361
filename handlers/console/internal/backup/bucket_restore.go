package backup

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/ops/offsite"
	"comanda/handlers/ops/recovery"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings/config"
	"comanda/schema/translate"
)

const bucketPath = "/restore/bucket"

// Close forgets the credential of a restore from a bucket, and ends its download.
func (c *Pages) Close() { c.session.end() }

// bucketPage is GET /restore/bucket. It leads on to /restore once a download has been opened.
func (c *Pages) bucketPage(v *page.Visit) error {
	s := c.session.get()
	if s.download.isRunning() {
		v.Response().Header().Set("Refresh", "2")
		return c.showBucket(v, http.StatusOK, s, nil)
	}
	if s.download == nil {
		return c.showBucket(v, http.StatusOK, s, nil)
	}
	failure := s.download.err
	c.session.change(func(now *bucketState) {
		if now.download == s.download {
			now.download = nil
		}
	})
	if failure == nil {
		return v.Back("/restore")
	}
	s.download = nil
	return c.showBucket(v, http.StatusOK, s, downloadRefusal(v.Lang, failure))
}

// notOwnBackups are the faults of an object in a recovery key's folder that a stranger has added or corrupted.
var notOwnBackups = []error{whole.ErrNoBackup, whole.ErrWrongKey, whole.ErrCutShort, whole.ErrOutside}

func downloadRefusal(l *page.Language, err error) *page.Flash {
	if slices.ContainsFunc(notOwnBackups, func(known error) bool { return errors.Is(err, known) }) {
		return &page.Flash{Text: l.Say("bucket.junk")}
	}
	if refusal := bucketRefusal(l, err); refusal != nil {
		return refusal
	}
	return &page.Flash{Text: l.Say("bucket.failed"), Notes: []string{translate.Text(err)}}
}

// findBackups is POST /restore/bucket: a bucket, a credential that may read, and the recovery key.
func (c *Pages) findBackups(v *page.Visit) error {
	if err := v.ReadMultipart(page.MostKeyText); err != nil {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	earlier := c.session.get()
	if earlier.download.isRunning() {
		return v.Back(bucketPath)
	}
	f := v.Request().PostForm
	s := bucketState{typed: readBucket(f), recoveryKey: earlier.recoveryKey}
	err := c.beginSearch(v, &s, f)
	c.session.change(func(now *bucketState) {
		s.download = now.download
		*now = s
	})
	if refusal := bucketRefusal(v.Lang, err); refusal != nil {
		return c.showBucket(v, http.StatusUnprocessableEntity, s, refusal)
	}
	if err != nil {
		return err
	}
	return v.Back(bucketPath)
}

// givenKey joins the typed recovery key and the file of one.
func givenKey(r *http.Request) string {
	text := r.PostForm.Get("key")
	file, _, err := r.FormFile("keyfile")
	if err != nil {
		return text
	}
	defer file.Close()
	saved, _ := io.ReadAll(file) // it is in memory
	return text + "\n" + string(saved)
}

// beginSearch fills in s as far as the form is right.
func (c *Pages) beginSearch(v *page.Visit, s *bucketState, f url.Values) (err error) {
	s.search.Before, err = c.readBefore(f)
	if err != nil {
		return err
	}
	key := cmp.Or(strings.TrimSpace(givenKey(v.Request())), s.recoveryKey, c.Recovery.OwnersKey())
	if _, err := whole.PublicKeys(key); err != nil {
		return err
	}
	s.recoveryKey = key
	bucket, err := c.typedBucket(s.typed, f)
	if err != nil {
		return err
	}
	search, err := searchAnew(v, bucket, s.recoveryKey, s.search.Before)
	if err != nil {
		return err
	}
	s.bucket = bucket
	s.search = search
	return nil
}

func searchAnew(v *page.Visit, bucket *offsite.Bucket, recoveryKey string, before time.Time) (offsite.Search, error) {
	search, err := offsite.NewSearch(recoveryKey, before)
	if err != nil {
		return search, err
	}
	withoutDeadlines(v) // a search has its own
	return bucket.Find(v.Request().Context(), search)
}

// localMinute is the value of an input of the type datetime-local.
const localMinute = "2006-01-02T15:04"

// readBefore is zero for an empty field. A time that can't be read is refused, or the list would offer a thief's uploads.
func (c *Pages) readBefore(f url.Values) (time.Time, error) {
	if f.Get("before") == "" {
		return time.Time{}, nil
	}
	before, err := time.ParseInLocation(localMinute, f.Get("before"), c.Zone)
	if err != nil {
		return time.Time{}, page.AccessFault("bucket.invalid_time")
	}
	return before, nil
}

// actOnBucket is POST /restore/bucket/act.
func (c *Pages) actOnBucket(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	s := c.session.get()
	switch do := f.Get("do"); {
	case do == "forget":
		c.session.end()
		return v.Back("/restore")
	case s.bucket == nil, s.download.isRunning(): // the page tells
	case do == "open":
		err = c.openVersion(v, s, f.Get("version"))
	default:
		err = c.searchAgain(v, s, f)
	}
	if refusal := bucketRefusal(v.Lang, err); refusal != nil {
		return v.Tell(bucketPath, refusal)
	}
	if err != nil {
		return err
	}
	return v.Back(bucketPath)
}

// searchAgain goes on with an incomplete search, or lists the versions before another time.
func (c *Pages) searchAgain(v *page.Visit, s bucketState, f url.Values) (err error) {
	switch f.Get("do") {
	case "further":
		withoutDeadlines(v)
		s.search, err = s.bucket.Find(v.Request().Context(), s.search)
	case "earlier":
		if !s.search.HasEarlier {
			return nil
		}
		oldest := s.search.Versions[len(s.search.Versions)-1]
		s.search, err = searchAnew(v, s.bucket, s.recoveryKey, oldest.At)
	default:
		before, invalid := c.readBefore(f)
		if invalid != nil {
			return invalid
		}
		s.search, err = searchAnew(v, s.bucket, s.recoveryKey, before)
	}
	if err != nil {
		return err
	}
	c.session.change(func(now *bucketState) {
		if now.bucket == s.bucket {
			now.search = s.search
		}
	})
	return nil
}

// versionName tells a version from all others in a form.
func versionName(version offsite.Version) string {
	return version.Key + ":" + url.QueryEscape(version.ID)
}

// openVersion takes only a version that the page has offered. It waits a little, so a small backup needs no page of progress.
func (c *Pages) openVersion(v *page.Visit, s bucketState, name string) error {
	i := slices.IndexFunc(s.search.Versions, func(version offsite.Version) bool { return versionName(version) == name })
	if i < 0 {
		return recovery.ErrChanged
	}
	download, err := beginDownload(c.Recovery, s, s.search.Versions[i])
	if err != nil {
		return err
	}
	c.session.change(func(now *bucketState) { now.download = download })
	select {
	case <-download.done:
	case <-time.After(3 * time.Second):
	}
	return nil
}

// suggestedBucket is that of the box's own settings, without the key that may only add.
func (c *Pages) suggestedBucket() config.Offsite {
	own := c.Offsite.Settings()
	return config.Offsite{URL: own.URL, Bucket: own.Bucket, Region: own.Region}
}
