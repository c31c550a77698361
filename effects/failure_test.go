package effects

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/store"
)

// fixedResponse is a service that responds to every request with 200.
type fixedResponse struct {
	body   string
	header http.Header
}

func (f fixedResponse) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Header: f.header, Body: io.NopCloser(strings.NewReader(f.body))}, nil
}

var (
	chargeEffect = TargetConfig{Name: "charge", URL: "https://a.example/", LookupURL: "https://a.example/{key}", Timeout: time.Hour, AcceptPlain: true}
	stepLetter   = store.Letter{Key: "k", Body: []byte(`{}`), WantsResult: true}
)

// wantReading checks a body as the response to a send and to a lookup, with accept = "plain" and "json".
func wantReading(t *testing.T, c TargetConfig, body string, want store.Evidence) {
	t.Helper()
	wantFound := map[store.Evidence]store.Knowledge{store.Happened: store.Found, store.Accepted: store.FoundPending,
		store.Failed: store.FoundFailed, store.Doubtful: store.Unclear, store.Unknown: store.Unclear}[want]
	for _, c.AcceptPlain = range []bool{true, false} {
		target := NewTarget(c, fixedResponse{body: body})
		r := target.Send(t.Context(), stepLetter)
		f := target.Lookup(t.Context(), store.Outgoing{})
		if r.Evidence != want || r.Final != (want == store.Failed) || f.Knowledge != wantFound {
			t.Errorf("%s, plain %t: %s (final %t) and %s, want %s", body, c.AcceptPlain, r.Evidence, r.Final, f.Knowledge, want)
		}
	}
}

func TestOnlyADocumentedStateProvesAFailure(t *testing.T) {
	for want, all := range map[store.Evidence][]string{
		store.Happened: {`"status":"succeeded","refunded":false`, `"refund_status":"failed"`, `"refundState":"none"`},
		store.Failed: {`"status":"declined"`, `"approved":false,"state":"declined","paid":false`, `"status":{"code":"FAILED"}`,
			`"status":200,"resultCode":"Refused"`, `"found":true,"status":"failed"`},
		store.Doubtful: {`"approved":false`, `"cancelled":true`, `"sms_status":"failed"`, `"result":"denied"`, `"status":"ok","job_state":"failed"`,
			`"status":"failed","paid":true`, `"status":"failed","state":"succeeded"`, `"status":"expired","payment_status":"paid"`,
			`"state":"pending","status":"failed"`, `"status":"failed","charge":{"status":"succeeded"}`},
		store.Unknown: {`"ok":false`, `"ok":false,"status":"succeeded"`},
	} {
		for _, members := range all {
			wantReading(t, chargeEffect, `{"id":1,`+members+`}`, want)
		}
	}
	nested := NewTarget(chargeEffect, fixedResponse{body: `{"id":1,"attempts":[{"status":"failed"}]}`}).Lookup(t.Context(), store.Outgoing{})
	if nested.Knowledge != store.Unclear {
		t.Errorf("a nested failure is %s", nested.Knowledge)
	}
	both := weighed(t, chargeEffect, `200 {"status":"failed","paid":true}`, nil)
	if both.Final || !strings.Contains(both.Detail, "its status is failed, and paid is true") {
		t.Errorf("a contradiction is %+v", both)
	}
	refund := weighed(t, TargetConfig{Name: store.LedgerRefund}, `200 {"id":1,"status":"succeeded","refunded":false}`, nil)
	if refund.Evidence != store.Failed {
		t.Errorf("a refund that is not refunded is %s", refund.Evidence)
	}
}

func TestUnknownStatesDone(t *testing.T) {
	const line = `unknown-states = "done"`
	waits := weighed(t, chargeEffect, `200 {"status":"active"}`, nil)
	if !strings.Contains(waits.Detail, line) {
		t.Errorf("the setting is not named: %s", waits.Detail)
	}
	c := chargeEffect
	c.UnknownStatesDone = true
	for members, want := range map[string]store.Evidence{
		`"status":"active"`:                   store.Happened,
		`"status":"active","state":"pending"`: store.Accepted,
		`"status":"declined"`:                 store.Failed,
		`"status":"active","ok":false`:        store.Unknown,
		`"status":"paymentFailed"`:            store.Doubtful,
		`"status":"PENDING_REVIEW"`:           store.Doubtful,
		`"status":500`:                        store.Doubtful,
		`"status":["failed"]`:                 store.Doubtful,
	} {
		wantReading(t, c, `{"id":1,`+members+`}`, want)
	}
	f := NewTarget(c, fixedResponse{body: `{"reference":"k","status":"not_found"}`}).Lookup(t.Context(), store.Outgoing{})
	if f.Knowledge != store.Unclear {
		t.Errorf("not_found is %s", f.Knowledge)
	}
	undo := stepLetter
	undo.IsUndo = true
	for _, body := range []string{`{"id":1,"status":"voided"}`, `{"id":1,"status":"declined","voided":true}`, `<html>`} {
		r := NewTarget(c, fixedResponse{body: body}).Send(t.Context(), undo)
		if r.Evidence != store.Doubtful || strings.Contains(r.Detail, line) {
			t.Errorf("%s to an undo is %+v", body, r)
		}
	}
}

func TestUndoIsNotDoneByAFailedRefund(t *testing.T) {
	undo := stepLetter
	undo.IsUndo = true
	for body, want := range map[string]store.Evidence{
		`{"id":1,"refunded":false}`:                       store.Doubtful,
		`{"id":1,"refund_status":"pending"}`:              store.Accepted,
		`{"id":1,"status":"ok","refund_status":"failed"}`: store.Doubtful,
		`{"id":1,"status":"released","refunded":false}`:   store.Happened,
	} {
		r := NewTarget(chargeEffect, fixedResponse{body: body}).Send(t.Context(), undo)
		if r.Evidence != want || r.Final {
			t.Errorf("%s is %+v", body, r)
		}
	}
}
