package apiversion

import (
	"cmp"
	"slices"
	"time"

	"comanda/schema/health"
)

// warnBefore is a quarter, in which Shopify releases one more version.
const warnBefore = 90 * 24 * time.Hour

// Report is what people are told of one version.
type Report struct {
	Of      string `json:"of"`
	Version string `json:"version"`           // "" if only the vendor's notice is known
	Ends    string `json:"ends,omitempty"`    // a day
	Warning string `json:"warning,omitempty"` // why a person should act, and how
}

// Summary is the version and its end.
func (r Report) Summary() string {
	if r.Ends == "" {
		return cmp.Or(r.Version, "not named") + ", with no known end"
	}
	return cmp.Or(r.Version, "not named") + ", supported until " + r.Ends
}

// Sentence is the warning with its subject.
func (r Report) Sentence() string {
	return health.New(health.APIVersion, r.Of, "Version", r.Version, "Advice", r.Warning).String()
}

// ReadNotices returns the stored notices of one kind about a source or a target, oldest first.
type ReadNotices func(of, kind string) ([]Notice, error)

// Reports judges the versions that have a name, an end or a notice. If read is nil, it goes by the settings alone.
func Reports(read ReadNotices, versions []Version, now time.Time) (all []Report, err error) {
	for _, v := range versions {
		var heard health.List
		if read != nil {
			if heard, err = v.heard(read, now); err != nil {
				return nil, err
			}
		}
		if r := v.judge(now, heard); r != (Report{Of: v.Of}) {
			all = append(all, r)
		}
	}
	return all, nil
}

// heard is the newest notice of each kind that still counts.
func (v Version) heard(read ReadNotices, now time.Time) (all health.List, err error) {
	for _, kind := range []string{replaced, sunset, deprecated} {
		stored, err := read(v.Of, kind)
		if err != nil {
			return nil, err
		}
		stored = slices.DeleteFunc(stored, func(n Notice) bool { return n.Version != v.Name() }) // moving on ends a notice
		if len(stored) == 0 {
			continue
		}
		newest := stored[len(stored)-1]
		if now.Sub(newest.At) < noteLasts {
			all = append(all, newest.clause())
		}
	}
	return all, nil
}

func (v Version) judge(now time.Time, heard health.List) Report {
	r := Report{Of: v.Of, Version: v.Name(), Warning: v.advice(now, heard).String()}
	if end, known := v.knownEnd(); known {
		r.Ends = end.Format(time.DateOnly)
	}
	return r
}

func (v Version) knownEnd() (time.Time, bool) {
	end, err := v.end()
	if err != nil {
		return time.Time{}, false
	}
	return end, !end.IsZero()
}

// advice is one clause that says why a person should act, and how. It is empty without a reason.
func (v Version) advice(now time.Time, heard health.List) health.List {
	reasons := heard
	if end, known := v.knownEnd(); known {
		day := end.Format(time.DateOnly)
		switch {
		case !now.Before(end):
			reasons = append(reasons, health.New(health.APIEnded, "", "Day", day))
		case end.Sub(now) <= warnBefore:
			reasons = append(reasons, health.New(health.APIEnds, "", "Day", day))
		}
	}
	switch {
	case len(reasons) == 0:
		return nil
	case v.WrittenFor == "":
		return health.List{health.New(health.APIAskVendor, "", "Reasons", reasons)}
	}
	return health.List{health.New(health.APIUpgrade, "", "Reasons", reasons)}
}
