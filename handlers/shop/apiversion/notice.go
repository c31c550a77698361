package apiversion

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"comanda/handlers/shop/order"
	"comanda/schema/health"
)

// Heard is given a request and the headers of its answer.
type Heard = func(*http.Request, http.Header)

// The kinds of a vendor's notices.
const (
	replaced   = "replaced"
	sunset     = "ending"
	deprecated = "deprecated"
)

// clauses has the trouble of each kind, and the name of its one argument.
var clauses = map[string]struct {
	code     health.Code
	argument string
}{replaced: {health.APIReplaced, "Served"}, sunset: {health.APISunset, "Day"}, deprecated: {health.APIDeprecated, "Why"}}

// Notice is what a vendor has said about a version, as it is stored. Package noticelog stores it, so that the packages which
// only read settings link no database.
type Notice struct {
	Of       string // as in Version
	Version  string
	Kind     string
	Named    string // the version, day or reason that the vendor has named; "" if an older release stored the notice
	Sentence string
	At       time.Time // set when it is read back
}

func (n Notice) clause() health.Problem {
	if n.Named == "" {
		return health.Quote(health.Notice, "", n.Sentence)
	}
	return health.New(clauses[n.Kind].code, "", clauses[n.Kind].argument, n.Named)
}

// notices reads an answer's headers: Shopify's own, Sunset (RFC 8594) and Deprecation (RFC 9745). It gives a clause for
// each kind.
func notices(req *http.Request, h http.Header) map[string]health.Problem {
	all := map[string]health.Problem{}
	if served := h.Get("X-Shopify-API-Version"); served != "" && strings.Contains(req.URL.Path, "/api/") && !strings.Contains(req.URL.Path, "/"+served+"/") {
		all[replaced] = health.New(health.APIReplaced, "", "Served", order.Name(served))
	}
	if when := h.Get("Sunset"); when != "" {
		all[sunset] = health.New(health.APISunset, "", "Day", day(when))
	}
	if why := cmp.Or(h.Get("X-Shopify-API-Deprecated-Reason"), h.Get("Deprecation")); why != "" && why != "false" {
		all[deprecated] = health.New(health.APIDeprecated, "", "Why", day(why))
	}
	return all
}

// day is the day that a header names, or else its text.
func day(value string) string {
	if at, err := http.ParseTime(value); err == nil {
		return at.Format(time.DateOnly)
	}
	if seconds, err := strconv.ParseInt(strings.TrimPrefix(value, "@"), 10, 64); err == nil && value[0] == '@' {
		return time.Unix(seconds, 0).UTC().Format(time.DateOnly)
	}
	return order.Name(value)
}

// A notice is written down again after a week if the vendor repeats it, and counts for a month.
const (
	noteEvery = 7 * 24 * time.Hour
	noteLasts = 30 * 24 * time.Hour
)

// Watch collects the vendors' notices, and saves them for the doctor. Save must be set before the first request.
type Watch struct {
	Save func(context.Context, Notice) error
	Log  *slog.Logger
	Now  func() time.Time

	mu      sync.Mutex
	watched []watched
}

type watched struct {
	Version
	notes map[string]note // by kind
}

type note struct {
	says health.Problem
	at   time.Time
}

// Add watches a version, and returns the function for its answers.
func (w *Watch) Add(v Version) Heard {
	w.mu.Lock()
	defer w.mu.Unlock()
	one := watched{v, map[string]note{}}
	w.watched = append(w.watched, one)
	return func(req *http.Request, h http.Header) {
		for kind, says := range notices(req, h) {
			if !v.isLeftBehind(req) && w.isNew(one, kind, says) {
				w.keep(req.Context(), v, kind, says)
			}
		}
	}
}

// isLeftBehind reports whether a request was frozen before another version was chosen.
func (v Version) isLeftBehind(req *http.Request) bool {
	for _, values := range req.Header {
		if v.Header(values[0]) != values[0] {
			return true
		}
	}
	return v.Address(req.URL.Path) != req.URL.Path
}

func (w *Watch) isNew(one watched, kind string, says health.Problem) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if last, had := one.notes[kind]; had && w.Now().Sub(last.at).Abs() < noteEvery {
		return false
	}
	one.notes[kind] = note{says, w.Now()}
	return true
}

func (w *Watch) keep(ctx context.Context, v Version, kind string, notice health.Problem) {
	says := notice.String()
	named := fmt.Sprint(notice.Args[clauses[kind].argument])
	w.Log.Warn("a vendor gives notice about its API", "of", v.Of, "version", v.Name(), "says", says)
	err := w.Save(ctx, Notice{Of: v.Of, Version: v.Name(), Kind: kind, Named: named, Sentence: says})
	if err != nil {
		w.Log.Warn("the notice could not be kept for the doctor", "error", err)
	}
}

// Problems has the versions that end or have ended. A mere deprecation is left to the doctor.
func (w *Watch) Problems() (all health.List) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, one := range w.watched {
		var heard health.List
		for _, kind := range []string{replaced, sunset} {
			if n, had := one.notes[kind]; had && w.Now().Sub(n.at) < noteLasts {
				heard = append(heard, n.says)
			}
		}
		if advice := one.advice(w.Now(), heard); len(advice) > 0 {
			all = append(all, health.New(health.APIVersion, one.Of, "Version", one.Name(), "Advice", advice))
		}
	}
	return all
}
