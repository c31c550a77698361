package effects

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// reading is a dialect that asks, lists and looks up at one address, and takes every answer for a good one.
type reading struct {
	stubborn
	url string
}

func (r reading) Question(outbox.Outgoing) (outbox.Request, error) {
	return outbox.Request{Method: http.MethodGet, URL: r.url}, nil
}
func (r reading) Lookup(o outbox.Outgoing) (outbox.Request, error)         { return r.Question(o) }
func (r reading) List(o outbox.Outgoing, _ string) (outbox.Request, error) { return r.Question(o) }
func (reading) Lists() (can, keyless bool)                                 { return true, false }
func (reading) Listed(outbox.Outgoing, int, int, http.Header, []byte) (p shop.ListPage, _ error) {
	return p, nil
}

const internalError = `{"data":null,"errors":[{"message":"x"},{"extensions":{"code":"INTERNAL_SERVER_ERROR"}}]}`

func TestEveryReadWaitsThroughAnOutage(t *testing.T) {
	for _, c := range []struct {
		status int
		body   string
		want   outbox.Evidence
	}{
		{200, internalError, outbox.NotSent},
		{200, `{"errors":[{"message":"Internal error. Looks like something went wrong on our end."}]}`, outbox.NotSent},
		{200, `{"errors":[{"extensions":{"code":"THROTTLED"}}]}`, outbox.NotYet},
		{402, `{"errors":"Unavailable Shop"}`, outbox.NotSent},
		{423, `{"errors":"This shop is unavailable"}`, outbox.NotSent},
		{200, `{"errors":[{"extensions":{"code":"ACCESS_DENIED"}}]}`, ""},
		{200, `{"errors":7}`, ""},
	} {
		e := rawGateway(t, answers(c.status, c.body))
		target := NewTarget(TargetConfig{URL: e.url, Timeout: time.Minute, Dialect: reading{stubborn{verdict: "absent"}, e.url}}, nil)
		ticket, offline := outbox.Outgoing{Work: outbox.Work{Payload: "{}"}}, c.want == outbox.NotSent
		asked := &outbox.Unprepared{}
		if _, err := target.Request(t.Context(), ticket); (err != nil && !errors.As(err, &asked)) || asked.Evidence != c.want || asked.Unreachable != offline {
			t.Errorf("%d %s to a question: %v, %+v", c.status, c.body, err, asked.Reply)
		}
		if l := target.List(t.Context(), ticket); (l.Outage != nil) != (c.want != "") || (l.Outage != nil && l.Outage.Evidence != c.want) {
			t.Errorf("%d %s to a list: %+v", c.status, c.body, l)
		}
		if f := target.Lookup(t.Context(), ticket); (f.Lookup == outbox.CouldNotAsk) != (c.want != "") || f.Unreachable != offline {
			t.Errorf("%d %s to a lookup: %+v", c.status, c.body, f)
		}
	}
}

// Only the target's own verdict makes a send one that did nothing, and a stored answer never is one.
func TestOutageAfterASend(t *testing.T) {
	for _, c := range []struct {
		verdict, answer string
		header          http.Header
		want            outbox.Evidence
	}{
		{"unknown", "200 " + internalError, nil, outbox.Unknown},
		{"offline", "402 {}", nil, outbox.NotSent},
		{"offline", "423 {}", nil, outbox.NotSent},
		{"offline", "500 {}", nil, outbox.Unknown},
		{"offline", "402 {}", http.Header{"Idempotent-Replayed": {"true"}}, outbox.Unknown},
	} {
		if r := weighed(t, TargetConfig{Dialect: stubborn{verdict: c.verdict}}, c.answer, c.header); r.Evidence != c.want || r.Unreachable != (c.header == nil && c.verdict == "offline") {
			t.Errorf("%q of %s is %+v", c.verdict, c.answer, r)
		}
	}
}
