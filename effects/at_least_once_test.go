package effects

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/store/outbox"
)

var atLeastOnceMail = TargetConfig{Name: "mail", EffectPolicy: outbox.EffectPolicy{Delivery: outbox.AtLeastOnce}, AcceptPlain: true, Done202: true}

func TestAtLeastOnceTakesAnyOther2xx(t *testing.T) {
	for _, body := range []string{``, `{"id":1,"state":"TX"}`, `{"id":1,"status":"cancelled"}`, `{"errors":2}`, `{"success":0,"failed":2,"rejected":[]}`,
		`{"found":false}`, `{"data":{"status":"failed"}}`, `{"ok":true,"last_job_status":"failed"}`, `{"paid":false}`, `2 failed`,
		`{"status":"pending"}`, `{"status":"parked"}`, `{"a":1,"a":2}`,
		`<html>Log in`, `{"id":`, `{"id":` + breaksOff, strings.Repeat("a", maxAnswer+1)} {
		for _, status := range []int{200, 201, 202} {
			r := answered(t, atLeastOnceMail, outbox.Request{}, status, "", body).For(withNextStep)
			if r.Evidence != outbox.Happened || r.Unreachable || strings.Contains(r.Detail, "but") {
				t.Errorf("%d %.40q is %+v", status, body, r)
			}
		}
	}
	if r := answered(t, atLeastOnceMail, outbox.Request{}, 200, "", `{"id":"m_1"}`); r.Receipt != "m_1" {
		t.Errorf("the receipt is %q", r.Receipt)
	}
}

func TestAtLeastOnceRefusals(t *testing.T) {
	signed := atLeastOnceMail
	signed.Sign = func(http.Header, string, time.Time, []byte) {}
	signedByDefault := signed
	signedByDefault.Delivery = outbox.ExactlyOnce
	refund := TargetConfig{Name: "refund", EffectPolicy: outbox.EffectPolicy{Delivery: outbox.AtLeastOnce}, Sign: signed.Sign}
	for _, c := range []struct {
		conf   TargetConfig
		status int
		body   string
		want   outbox.Evidence
	}{
		{signed, 400, ``, outbox.Denied},
		{signed, 400, `{"error":"bad signature"}`, outbox.Denied},
		{signed, 400, `<html>Bad Request`, outbox.Denied},
		{signed, 422, ``, outbox.Rejected},
		{signed, 410, ``, outbox.Rejected},
		{signedByDefault, 400, ``, outbox.Rejected},
		{atLeastOnceMail, 400, ``, outbox.Rejected},
		{atLeastOnceMail, 302, ``, outbox.Unknown},
		{atLeastOnceMail, 409, `{}`, outbox.Unknown},
		{atLeastOnceMail, 422, `{"code":"idempotency_error"}`, outbox.Unknown},
		{atLeastOnceMail, 404, `{}`, outbox.NoPlace},
		{atLeastOnceMail, 429, ``, outbox.NotYet},
		{refund, 400, `{}`, outbox.Rejected},
		{refund, 200, `<html>Log in`, outbox.Unknown},
	} {
		r := answered(t, c.conf, outbox.Request{}, c.status, "", c.body)
		if r.Evidence != c.want || r.Final != (c.want == outbox.Rejected) {
			t.Errorf("%d %s is %+v for %+v, want %s", c.status, c.body, r, c.conf, c.want)
		}
	}
	r := answered(t, atLeastOnceMail, outbox.Request{Own: true}, 404, "", `{}`)
	if r.Evidence != outbox.Unknown || r.OwnPlace || r.Unreachable {
		t.Errorf("a 404 of an address with a placeholder is %+v", r)
	}
}

// The relay sends a ticket to review when a response is marked as replayed and it knows of no earlier send, as after a restore.
func TestAtLeastOnceTakesAStoredResponse(t *testing.T) {
	stored := http.Header{"Idempotent-Replayed": {"true"}}
	for text, want := range map[string]outbox.Evidence{`200 {"id":1}`: outbox.Happened, `500 {}`: outbox.Unknown, `422 {}`: outbox.Rejected} {
		r := weighed(t, atLeastOnceMail, text, stored)
		if r.Evidence != want || r.Replayed || r.Final != (want == outbox.Rejected) {
			t.Errorf("%s is %+v, want %s", text, r, want)
		}
	}
}

func TestCreatedIsDone(t *testing.T) {
	listed := TargetConfig{AcceptPlain: true, Done202: true, SuccessWords: []string{"active"}}
	for _, c := range []struct {
		conf      TargetConfig
		want      outbox.Evidence
		responses []string
	}{
		{plainService, outbox.Happened, []string{`201 {"id":1,"status":"active"}`, `201 {"status":"BOOKING_CANCELLED"}`, `201 {"id":4,"state":"TX"}`, `201 {"status":["new"]}`,
			`201 {"status":{"code":"open"}}`, `201 {"account_status":"trial"}`, `201 {"status":"open","data":{"status":"failed"}}`}},
		{plainService, outbox.Accepted, []string{`201 {"status":"pending"}`, `201 {"status":"pending","state":"TX"}`, `201 {"state":"TX","job_status":"pending","kind_state":"new"}`}},
		{plainService, outbox.Failed, []string{`201 {"id":1,"status":"failed","state":"TX"}`}},
		{plainService, outbox.Unknown, []string{`201 {"status":"open","error":"no such user"}`}},
		{plainService, outbox.Doubtful, []string{`200 {"status":"active"}`, `201 <html>Log in`, `201 {"status":"active"`}},
		{followed, outbox.Happened, []string{`201 {"status":"active"}`}},
		{followed, outbox.Accepted, []string{`201 {"status":"active","jobs":[{"status":"queued"},{"status":"new"}]}`}},
		{listed, outbox.Happened, []string{`201 {"status":"active"}`}},
		{listed, outbox.Doubtful, []string{`201 {"status":"suspended"}`}},
		{TargetConfig{Name: "mail"}, outbox.Doubtful, []string{`201 {"status":"active"}`}},
		{TargetConfig{Name: "refund"}, outbox.Doubtful, []string{`201 {"status":"active"}`}},
	} {
		for _, text := range c.responses {
			if r := weighed(t, c.conf, text, nil); r.Evidence != c.want {
				t.Errorf("%s is %+v, want %s", text, r, c.want)
			}
		}
	}
}

// The name in keys may change between two requests of a ticket.
func TestAtLeastOnceKeepsTheKeyOfItsFirstRequest(t *testing.T) {
	sentBefore := outbox.Outgoing{Work: outbox.Work{EffectKey: "mail:1"}, Shop: "new", Key: "old_mail_1"}
	if key := (&Target{conf: atLeastOnceMail}).Key(sentBefore); key != "old_mail_1" {
		t.Errorf("its key is now %s", key)
	}
}

// An attempt is charged to its ticket unless its reply is Unreachable.
func TestAtLeastOnceQuestionIsAnOutageOnlyWithoutTheService(t *testing.T) {
	for _, c := range []struct {
		status int
		body   string
		outage bool
	}{
		{404, `{"error":"no such user"}`, false},
		{409, `{}`, false},
		{404, `<html>no route</html>`, true},
		{503, `{}`, true},
	} {
		e := rawGateway(t, answers(c.status, c.body))
		conf := atLeastOnceMail
		conf.URL = e.url
		conf.Timeout = time.Minute
		conf.Dialect = reading{url: e.url}
		_, err := NewTarget(conf, nil).Request(t.Context(), outbox.Outgoing{Work: outbox.Work{Payload: "{}"}})
		asked, isRetried := errors.AsType[*outbox.Unprepared](err)
		if !isRetried {
			t.Fatalf("%d %s: %v", c.status, c.body, err)
		}
		if asked.Evidence != outbox.NotSent || asked.Status != c.status || asked.Unreachable != c.outage {
			t.Errorf("%d %s: %+v", c.status, c.body, asked.Reply)
		}
	}
}
