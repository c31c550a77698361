package backup

import (
	"net/url"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/ops/offsite"
	"comanda/handlers/settings/config"
	"comanda/store/outbox"
)

// offsiteView is the page on which a bucket is set up.
type offsiteView struct {
	Refusal    *page.Flash // of the form that was sent, or nil
	Fields     bucketFields
	Password   *settings.PasswordPrompt
	IsEditable bool // otherwise the bucket is written into the file of settings by hand
	IsSetUp    bool
}

// bucketFields are the values of a form. The secret is never among them.
type bucketFields struct{ URL, Bucket, Region, KeyID string }

func newBucketFields(o config.Offsite) bucketFields {
	return bucketFields{URL: o.URL, Bucket: o.Bucket, Region: o.Region, KeyID: o.KeyID}
}

// offsiteCard is the bucket on the page Backups.
type offsiteCard struct {
	MayOperate bool
	Place      string // "" until there is a bucket
	Every      string // how often it gets a backup
	IsLarge    bool   // the file is why that is not more often

	Failure     *page.Flash // of the latest try, or nil
	UploadedAt  int64       // 0 for never
	IsUploading bool
	WaitsUntil  int64          // 0 unless the day's budget holds a backup up
	Versioning  *page.Sentence // nil until it is known
}

// OffsiteStatus is nil without a bucket, and while the file is held, since that uploads nothing.
func (c *Pages) OffsiteStatus(tx *outbox.Tx) (*offsite.Status, error) {
	if !c.Offsite.IsSetUp() || c.DB.Held() {
		return nil, nil
	}
	status, err := c.Offsite.Status(tx)
	return &status, err
}

// newOffsiteCard is nil where no bucket can be set up yet.
func (c *Pages) newOffsiteCard(v *page.Visit, status *offsite.Status, hasKey bool) *offsiteCard {
	card := &offsiteCard{MayOperate: v.MayOperate()}
	if status == nil {
		if c.Offsite == nil || c.DB.Held() || !hasKey {
			return nil
		}
		return card
	}
	l := v.Lang
	card.Place = placeOf(c.Offsite.Settings())
	card.Every = minutesText(l, status.Interval)
	card.IsLarge = status.Interval > offsite.UsualInterval
	card.IsUploading = status.IsUploading
	if status.Failure.Code != "" {
		card.Failure = bucketRefusal(l, status.Failure)
	}
	if !status.Newest.At.IsZero() {
		card.UploadedAt = status.Newest.At.UnixMilli()
	}
	if !status.WaitsUntil.IsZero() {
		card.WaitsUntil = status.WaitsUntil.UnixMilli()
	}
	if status.Versioning != "" {
		card.Versioning = &page.Sentence{Level: "warn", Text: l.Say("offsite.versioning." + string(status.Versioning))}
	}
	if status.Versioning == offsite.VersioningOn {
		card.Versioning.Level = "good"
	}
	return card
}

// placeOf names a bucket with its host.
func placeOf(o config.Offsite) string {
	address, err := url.Parse(o.URL)
	if err != nil {
		return o.Bucket
	}
	return address.Host + "/" + o.Bucket
}

// OffsiteSentence says how old the bucket's newest backup is.
func OffsiteSentence(l *page.Language, status offsite.Status, now time.Time) page.Sentence {
	line := page.Sentence{Level: "good", Link: page.BackupsPath}
	newest := status.Newest
	switch {
	case newest.At.IsZero():
		line.Text = l.Say("offsite.none_yet")
	case newest.Current:
		line.Text = l.Say("offsite.newest_current", "Age", minutesText(l, newest.Age(now)))
	default:
		line.Text = l.Say("offsite.newest", "Age", minutesText(l, newest.Age(now)))
	}
	if !newest.Counts(now) {
		line.Level = "warn"
	}
	return line
}
