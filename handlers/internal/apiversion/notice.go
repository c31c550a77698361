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

	"comanda/handlers/order"
	"comanda/schema/trouble"
	"comanda/store"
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
	code     trouble.Code
	argument string
}{replaced: {trouble.APIReplaced, "Served"}, sunset: {trouble.APISunset, "Day"}, deprecated: {trouble.APIDeprecated, "Why"}}

// noticeIn is the clause that a line of the operator log has kept. An older release kept only its sentence.
func noticeIn(line store.OperatorAct, kind string) trouble.Trouble {
	named := line.Args.Get("named")
	if named == "" {
		return trouble.Quote(trouble.Notice, "", line.Detail)
	}
	return trouble.New(clauses[kind].code, "", clauses[kind].argument, named)
}

// notices reads an answer's headers: Shopify's own, Sunset (RFC 8594) and Deprecation (RFC 9745). It gives a clause for
// each kind.
func notices(req *http.Request, h http.Header) map[string]trouble.Trouble {
	all := map[string]trouble.Trouble{}
	if served := h.Get("X-Shopify-API-Version"); served != "" && strings.Contains(req.URL.Path, "/api/") && !strings.Contains(req.URL.Path, "/"+served+"/") {
		all[replaced] = trouble.New(trouble.APIReplaced, "", "Served", order.Name(served))
	}
	if when := h.Get("Sunset"); when != "" {
		all[sunset] = trouble.New(trouble.APISunset, "", "Day", day(when))
	}
	if why := cmp.Or(h.Get("X-Shopify-API-Deprecated-Reason"), h.Get("Deprecation")); why != "" && why != "false" {
		all[deprecated] = trouble.New(trouble.APIDeprecated, "", "Why", day(why))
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

// action names a kind of notice in the operator log. It has the version, so that moving on ends the notice.
func (v Version) action(kind string) string {
	return strings.Join(strings.Fields("api version "+v.Name()+" "+kind), " ")
}

// codeOf is the code of a kind of notice in the operator log. Its arguments are the version, and what the vendor has named.
func codeOf(kind string) store.ActCode { return store.ActCode("api." + kind) }

// Watch keeps the vendors' notices in the operator log, where the doctor finds them. DB must be set before the first request.
type Watch struct {
	DB  *store.DB
	Log *slog.Logger
	Now func() time.Time

	mu      sync.Mutex
	watched []watched
}

type watched struct {
	Version
	notes map[string]note // by kind
}

type note struct {
	says trouble.Trouble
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

func (w *Watch) isNew(one watched, kind string, says trouble.Trouble) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if last, had := one.notes[kind]; had && w.Now().Sub(last.at).Abs() < noteEvery {
		return false
	}
	one.notes[kind] = note{says, w.Now()}
	return true
}

func (w *Watch) keep(ctx context.Context, v Version, kind string, notice trouble.Trouble) {
	says := notice.String()
	named := fmt.Sprint(notice.Args[clauses[kind].argument])
	w.Log.Warn("a vendor gives notice about its API", "of", v.Of, "version", v.Name(), "says", says)
	line := store.OperatorAct{Who: "comanda", Code: codeOf(kind), Action: v.action(kind), Subject: v.Of, Detail: says,
		Args: store.Says("api_notice", "version", v.Name(), "kind", kind, "named", named)}
	if err := w.DB.Update(ctx, func(tx *store.Tx) error { return tx.LogAct(line) }); err != nil {
		w.Log.Warn("the notice could not be kept for the doctor", "error", err)
	}
}

// TroubleList has the versions that end or have ended. A mere deprecation is left to the doctor.
func (w *Watch) TroubleList() (all trouble.List) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, one := range w.watched {
		var heard trouble.List
		for _, kind := range []string{replaced, sunset} {
			if n, had := one.notes[kind]; had && w.Now().Sub(n.at) < noteLasts {
				heard = append(heard, n.says)
			}
		}
		if advice := one.advice(w.Now(), heard); len(advice) > 0 {
			all = append(all, trouble.New(trouble.APIVersion, one.Of, "Version", one.Name(), "Advice", advice))
		}
	}
	return all
}
