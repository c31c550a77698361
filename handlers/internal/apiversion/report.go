package apiversion

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"comanda/store"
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
	return strings.TrimSpace("the API version of "+r.Of+" "+bracketed(r.Version)) + " needs attention: " + r.Warning
}

func bracketed(text string) string {
	if text == "" {
		return ""
	}
	return "(" + text + ")"
}

// Reports judges the versions that have a name, an end or a notice. Without tx it goes by the settings alone.
func Reports(tx *store.Tx, versions []Version, now time.Time) (all []Report, err error) {
	for _, v := range versions {
		var heard []string
		if tx != nil {
			if heard, err = v.heard(tx, now); err != nil {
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
func (v Version) heard(tx *store.Tx, now time.Time) (all []string, err error) {
	for _, kind := range []string{replaced, sunset, deprecated} {
		acts, err := tx.ActsOf(v.Of, codeOf(kind))
		if err != nil {
			return nil, err
		}
		acts = slices.DeleteFunc(acts, func(a store.OperatorAct) bool { return a.Args.Get("version") != v.Name() })
		if n := len(acts); n > 0 && now.Sub(time.UnixMilli(acts[n-1].At)) < noteLasts {
			all = append(all, acts[n-1].Detail)
		}
	}
	return all, nil
}

func (v Version) judge(now time.Time, causes []string) Report {
	r := Report{Of: v.Of, Version: v.Name()}
	if end, err := v.end(); err == nil && !end.IsZero() {
		r.Ends = end.Format(time.DateOnly)
		switch {
		case !now.Before(end):
			causes = append(causes, "its support ended on "+r.Ends)
		case end.Sub(now) <= warnBefore:
			causes = append(causes, "its support ends on "+r.Ends)
		}
	}
	switch {
	case causes == nil:
	case v.WrittenFor == "":
		r.Warning = strings.Join(causes, "; ") + ". Ask the vendor what replaces it, and change the settings"
	default:
		r.Warning = strings.Join(causes, "; ") + `. Upgrade comanda, or write a newer api-version = "…" into its table`
	}
	return r
}
