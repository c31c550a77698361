package effects

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/store/outbox"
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
	stepRequest  = outbox.Request{Key: "k", Body: []byte(`{}`), WantsResult: true}
)

// wantReading checks a body as the response to a send and to a lookup, with accept = "plain" and "json".
func wantReading(t *testing.T, c TargetConfig, body string, want outbox.Evidence) {
	t.Helper()
	wantFound := map[outbox.Evidence]outbox.LookupResult{outbox.Happened: outbox.Found, outbox.Accepted: outbox.FoundPending,
		outbox.Failed: outbox.FoundFailed, outbox.Doubtful: outbox.Unclear, outbox.Unknown: outbox.Unclear}[want]
	for _, c.AcceptPlain = range []bool{true, false} {
		target := NewTarget(c, fixedResponse{body: body})
		r := target.Send(t.Context(), stepRequest)
		f := target.Lookup(t.Context(), outbox.Outgoing{})
		if r.Evidence != want || r.Final != (want == outbox.Failed) || f.Lookup != wantFound {
			t.Errorf("%s, plain %t: %s (final %t) and %s, want %s", body, c.AcceptPlain, r.Evidence, r.Final, f.Lookup, want)
		}
	}
}

func TestOnlyADocumentedStateProvesAFailure(t *testing.T) {
	for want, all := range map[outbox.Evidence][]string{
		outbox.Happened: {`"status":"succeeded","refunded":false`, `"refund_status":"failed"`, `"refundState":"none"`},
		outbox.Failed: {`"status":"declined"`, `"approved":false,"state":"declined","paid":false`, `"status":{"code":"FAILED"}`,
			`"status":200,"resultCode":"Refused"`, `"found":true,"status":"failed"`},
		outbox.Doubtful: {`"approved":false`, `"cancelled":true`, `"sms_status":"failed"`, `"result":"denied"`, `"status":"ok","job_state":"failed"`,
			`"status":"failed","paid":true`, `"status":"failed","state":"succeeded"`, `"status":"expired","payment_status":"paid"`,
			`"state":"pending","status":"failed"`, `"status":"failed","charge":{"status":"succeeded"}`},
		outbox.Unknown: {`"ok":false`, `"ok":false,"status":"succeeded"`},
	} {
		for _, members := range all {
			wantReading(t, chargeEffect, `{"id":1,`+members+`}`, want)
		}
	}
	nested := NewTarget(chargeEffect, fixedResponse{body: `{"id":1,"attempts":[{"status":"failed"}]}`}).Lookup(t.Context(), outbox.Outgoing{})
	if nested.Lookup != outbox.Unclear {
		t.Errorf("a nested failure is %s", nested.Lookup)
	}
	both := weighed(t, chargeEffect, `200 {"status":"failed","paid":true}`, nil)
	if both.Final || !strings.Contains(both.Detail, "its status is failed, and paid is true") {
		t.Errorf("a contradiction is %+v", both)
	}
	refund := weighed(t, TargetConfig{Name: outbox.LedgerRefund}, `200 {"id":1,"status":"succeeded","refunded":false}`, nil)
	if refund.Evidence != outbox.Failed {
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
	for members, want := range map[string]outbox.Evidence{
		`"status":"active"`:                   outbox.Happened,
		`"status":"active","state":"pending"`: outbox.Accepted,
		`"status":"declined"`:                 outbox.Failed,
		`"status":"active","ok":false`:        outbox.Unknown,
		`"status":"paymentFailed"`:            outbox.Doubtful,
		`"status":"PENDING_REVIEW"`:           outbox.Doubtful,
		`"status":500`:                        outbox.Doubtful,
		`"status":["failed"]`:                 outbox.Doubtful,
	} {
		wantReading(t, c, `{"id":1,`+members+`}`, want)
	}
	f := NewTarget(c, fixedResponse{body: `{"reference":"k","status":"not_found"}`}).Lookup(t.Context(), outbox.Outgoing{})
	if f.Lookup != outbox.Unclear {
		t.Errorf("not_found is %s", f.Lookup)
	}
	undo := stepRequest
	undo.IsUndo = true
	for _, body := range []string{`{"id":1,"status":"cancelled"}`, `{"id":1,"status":"declined","voided":true}`, `<html>`} {
		r := NewTarget(c, fixedResponse{body: body}).Send(t.Context(), undo)
		if r.Evidence != outbox.Doubtful || strings.Contains(r.Detail, line) {
			t.Errorf("%s to an undo is %+v", body, r)
		}
	}
}

func TestUndoIsNotDoneByAFailedRefund(t *testing.T) {
	undo := stepRequest
	undo.IsUndo = true
	for body, want := range map[string]outbox.Evidence{
		`{"id":1,"refunded":false}`:                       outbox.Doubtful,
		`{"id":1,"refund_status":"pending"}`:              outbox.Accepted,
		`{"id":1,"status":"ok","refund_status":"failed"}`: outbox.Doubtful,
		`{"id":1,"status":"released","refunded":false}`:   outbox.Happened,
	} {
		r := NewTarget(chargeEffect, fixedResponse{body: body}).Send(t.Context(), undo)
		if r.Evidence != want || r.Final {
			t.Errorf("%s is %+v", body, r)
		}
	}
}
