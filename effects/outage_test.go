package effects

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"comanda/store"
)

// reading is a dialect that asks, lists and looks up at one address, and takes every answer for a good one.
type reading struct {
	stubborn
	url string
}

func (r reading) Question(store.Outgoing) (store.Letter, error) {
	return store.Letter{Method: http.MethodGet, URL: r.url}, nil
}
func (r reading) Lookup(o store.Outgoing) (store.Letter, error)         { return r.Question(o) }
func (r reading) List(o store.Outgoing, _ string) (store.Letter, error) { return r.Question(o) }
func (reading) Lists() (can, keyless bool)                              { return true, false }
func (reading) Listed(store.Outgoing, int, int, http.Header, []byte) (p store.ListPage, _ error) {
	return p, nil
}

const internalError = `{"data":null,"errors":[{"message":"x"},{"extensions":{"code":"INTERNAL_SERVER_ERROR"}}]}`

func TestEveryReadWaitsThroughAnOutage(t *testing.T) {
	for _, c := range []struct {
		status int
		body   string
		want   store.Evidence
	}{
		{200, internalError, store.NotSent},
		{200, `{"errors":[{"message":"Internal error. Looks like something went wrong on our end."}]}`, store.NotSent},
		{200, `{"errors":[{"extensions":{"code":"THROTTLED"}}]}`, store.NotYet},
		{402, `{"errors":"Unavailable Shop"}`, store.NotSent},
		{423, `{"errors":"This shop is unavailable"}`, store.NotSent},
		{200, `{"errors":[{"extensions":{"code":"ACCESS_DENIED"}}]}`, ""},
		{200, `{"errors":7}`, ""},
	} {
		e := rawGateway(t, answers(c.status, c.body))
		target := NewTarget(TargetConfig{URL: e.url, Timeout: time.Minute, Dialect: reading{stubborn{word: "absent"}, e.url}}, nil)
		ticket, offline := store.Outgoing{Work: store.Work{Payload: "{}"}}, c.want == store.NotSent
		asked := &store.Unprepared{}
		if _, err := target.Letter(t.Context(), ticket); (err != nil && !errors.As(err, &asked)) || asked.Evidence != c.want || asked.Unreachable != offline {
			t.Errorf("%d %s to a question: %v, %+v", c.status, c.body, err, asked.Reply)
		}
		if l := target.List(t.Context(), ticket); (l.Outage != nil) != (c.want != "") || (l.Outage != nil && l.Outage.Evidence != c.want) {
			t.Errorf("%d %s to a list: %+v", c.status, c.body, l)
		}
		if f := target.Lookup(t.Context(), ticket); (f.Knowledge == store.CouldNotAsk) != (c.want != "") || f.Unreachable != offline {
			t.Errorf("%d %s to a lookup: %+v", c.status, c.body, f)
		}
	}
}

// Only the target's own word makes a send one that did nothing, and a stored answer never is one.
func TestOutageAfterASend(t *testing.T) {
	for _, c := range []struct {
		word, answer string
		header       http.Header
		want         store.Evidence
	}{
		{"unknown", "200 " + internalError, nil, store.Unknown},
		{"offline", "402 {}", nil, store.NotSent},
		{"offline", "423 {}", nil, store.NotSent},
		{"offline", "500 {}", nil, store.Unknown},
		{"offline", "402 {}", http.Header{"Idempotent-Replayed": {"true"}}, store.Unknown},
	} {
		if r := weighed(t, TargetConfig{Dialect: stubborn{word: c.word}}, c.answer, c.header); r.Evidence != c.want || r.Unreachable != (c.header == nil && c.word == "offline") {
			t.Errorf("%q of %s is %+v", c.word, c.answer, r)
		}
	}
}
