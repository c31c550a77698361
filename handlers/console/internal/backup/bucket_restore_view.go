package backup

import (
	"comanda/handlers/console/internal/page"
	"comanda/handlers/ops/offsite"
	"comanda/handlers/settings/config"
)

// bucketView is the page that restores from a bucket. It has one of Form, List and Progress.
type bucketView struct {
	Refusal  *page.Flash // of the form that was sent or of a download, or nil
	Form     *bucketForm
	List     *versionList
	Progress *downloadProgress
}

type bucketForm struct {
	Fields bucketFields
	Before beforeField
	HasKey bool // a recovery key was given before
}

// beforeField asks for the time of a theft.
type beforeField struct {
	Value string
	Zone  string // of all times on the page; a new box may not have the shop's yet
}

type versionList struct {
	Place        string
	Before       beforeField
	Versions     []versionRow
	IsIncomplete bool // the bucket has more objects than one search lists
	HasEarlier   bool
}

type versionRow struct {
	Name      string
	At        int64
	Megabytes int64
}

type downloadProgress struct {
	At             int64
	Received, Size int64 // in megabytes
}

func (c *Pages) showBucket(v *page.Visit, status int, s bucketState, refusal *page.Flash) error {
	v.LearnUses()
	view := bucketView{Refusal: refusal}
	before := beforeField{Zone: "UTC" + c.DB.Now().In(c.Zone).Format("-07:00")}
	if !s.search.Before.IsZero() {
		before.Value = s.search.Before.In(c.Zone).Format(localMinute)
	}
	switch {
	case s.download.isRunning():
		version := s.download.version
		view.Progress = &downloadProgress{At: version.At.UnixMilli(), Received: megabytes(s.download.received.Load()), Size: megabytes(version.Bytes)}
	case s.bucket != nil:
		view.List = newVersionList(s.typed, s.search, before)
	default:
		if s.typed == (config.Offsite{}) {
			s.typed = c.suggestedBucket()
		}
		view.Form = &bucketForm{Fields: newBucketFields(s.typed), Before: before, HasKey: s.recoveryKey != "" || c.Recovery.OwnersKey() != ""}
	}
	return v.Show(status, "bucket", page.Sheet{Path: bucketPath, Body: view})
}

func newVersionList(bucket config.Offsite, search offsite.Search, before beforeField) *versionList {
	list := &versionList{Place: placeOf(bucket), Before: before, IsIncomplete: !search.IsComplete(), HasEarlier: search.HasEarlier}
	for _, version := range search.Versions {
		list.Versions = append(list.Versions, versionRow{Name: versionName(version), At: version.At.UnixMilli(), Megabytes: megabytes(version.Bytes)})
	}
	return list
}

// megabytes rounds to the nearest, and is 0 only for no bytes.
func megabytes(bytes int64) int64 { return max((bytes+500_000)/1_000_000, min(bytes, 1)) }
