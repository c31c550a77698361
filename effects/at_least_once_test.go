package effects

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/store"
)

var atLeastOnceMail = TargetConfig{Name: "mail", EffectPolicy: store.EffectPolicy{Delivery: store.AtLeastOnce}, AcceptPlain: true, Done202: true}

func TestAtLeastOnceTakesAny2xx(t *testing.T) {
	for _, body := range []string{``, `{"id":1,"status":"failed"}`, `{"ok":false}`, `{"status":"pending"}`, `{"status":"parked"}`, `{"a":1,"a":2}`,
		`<html>Log in`, `{"id":`, `{"id":` + breaksOff, strings.Repeat("a", maxAnswer+1)} {
		for _, status := range []int{200, 201, 202} {
			r := answered(t, atLeastOnceMail, store.Letter{}, status, "", body)
			if r.Evidence != store.Happened || r.Unreachable || strings.Contains(r.Detail, "but") {
				t.Errorf("%d %.40q is %+v", status, body, r)
			}
		}
	}
	if r := answered(t, atLeastOnceMail, store.Letter{}, 200, "", `{"id":"m_1"}`); r.Receipt != "m_1" {
		t.Errorf("the receipt is %q", r.Receipt)
	}
}

func TestAtLeastOnceRefusals(t *testing.T) {
	signed := atLeastOnceMail
	signed.Sign = func(http.Header, string, time.Time, []byte) {}
	signedByDefault := signed
	signedByDefault.Delivery = store.ExactlyOnce
	refund := TargetConfig{Name: "refund", EffectPolicy: store.EffectPolicy{Delivery: store.AtLeastOnce}, Sign: signed.Sign}
	for _, c := range []struct {
		conf   TargetConfig
		status int
		body   string
		want   store.Evidence
	}{
		{signed, 400, ``, store.Denied},
		{signed, 400, `{"error":"bad signature"}`, store.Denied},
		{signed, 400, `<html>Bad Request`, store.Denied},
		{signed, 422, ``, store.Rejected},
		{signed, 410, ``, store.Rejected},
		{signedByDefault, 400, ``, store.Rejected},
		{atLeastOnceMail, 400, ``, store.Rejected},
		{atLeastOnceMail, 302, ``, store.Unknown},
		{atLeastOnceMail, 409, `{}`, store.Unknown},
		{atLeastOnceMail, 422, `{"code":"idempotency_error"}`, store.Unknown},
		{atLeastOnceMail, 404, `{}`, store.NoPlace},
		{atLeastOnceMail, 429, ``, store.NotYet},
		{refund, 400, `{}`, store.Rejected},
		{refund, 200, `<html>Log in`, store.Unknown},
	} {
		r := answered(t, c.conf, store.Letter{}, c.status, "", c.body)
		if r.Evidence != c.want || r.Final != (c.want == store.Rejected) {
			t.Errorf("%d %s is %+v for %+v, want %s", c.status, c.body, r, c.conf, c.want)
		}
	}
	r := answered(t, atLeastOnceMail, store.Letter{Own: true}, 404, "", `{}`)
	if r.Evidence != store.Unknown || r.OwnPlace || r.Unreachable {
		t.Errorf("a 404 of an address with a placeholder is %+v", r)
	}
}

// The relay sends a ticket to review when a response is marked as replayed and it knows of no earlier send, as after a restore.
func TestAtLeastOnceTakesAStoredResponse(t *testing.T) {
	stored := http.Header{"Idempotent-Replayed": {"true"}}
	for text, want := range map[string]store.Evidence{`200 {"id":1}`: store.Happened, `500 {}`: store.Unknown, `422 {}`: store.Rejected} {
		r := weighed(t, atLeastOnceMail, text, stored)
		if r.Evidence != want || r.Replayed || r.Final != (want == store.Rejected) {
			t.Errorf("%s is %+v, want %s", text, r, want)
		}
	}
}

func TestCreatedIsDone(t *testing.T) {
	listed := TargetConfig{AcceptPlain: true, Done202: true, SuccessWords: []string{"active"}}
	for _, c := range []struct {
		conf      TargetConfig
		want      store.Evidence
		responses []string
	}{
		{plainService, store.Happened, []string{`201 {"id":1,"status":"active"}`, `201 {"status":"BOOKING_CANCELLED"}`, `201 {"id":4,"state":"TX"}`, `201 {"status":["new"]}`,
			`201 {"status":{"code":"open"}}`, `201 {"account_status":"trial"}`, `201 {"status":"open","data":{"status":"failed"}}`}},
		{plainService, store.Accepted, []string{`201 {"status":"pending"}`, `201 {"status":"pending","state":"TX"}`, `201 {"state":"TX","job_status":"pending","kind_state":"new"}`}},
		{plainService, store.Failed, []string{`201 {"id":1,"status":"failed","state":"TX"}`}},
		{plainService, store.Unknown, []string{`201 {"status":"open","error":"no such user"}`}},
		{plainService, store.Doubtful, []string{`200 {"status":"active"}`, `201 <html>Log in`, `201 {"status":"active"`}},
		{followed, store.Happened, []string{`201 {"status":"active"}`}},
		{followed, store.Accepted, []string{`201 {"status":"active","jobs":[{"status":"queued"},{"status":"new"}]}`}},
		{listed, store.Happened, []string{`201 {"status":"active"}`}},
		{listed, store.Doubtful, []string{`201 {"status":"suspended"}`}},
		{TargetConfig{Name: "mail"}, store.Doubtful, []string{`201 {"status":"active"}`}},
		{TargetConfig{Name: "refund"}, store.Doubtful, []string{`201 {"status":"active"}`}},
	} {
		for _, text := range c.responses {
			if r := weighed(t, c.conf, text, nil); r.Evidence != c.want {
				t.Errorf("%s is %+v, want %s", text, r, c.want)
			}
		}
	}
}

// The name in keys may change between two letters of a ticket.
func TestAtLeastOnceKeepsTheKeyOfItsFirstLetter(t *testing.T) {
	sentBefore := store.Outgoing{Work: store.Work{EffectKey: "mail:1"}, Shop: "new", Key: "old_mail_1"}
	if key := (&Target{conf: atLeastOnceMail}).Key(sentBefore); key != "old_mail_1" {
		t.Errorf("its key is now %s", key)
	}
}

// A try is charged to its ticket unless its reply is Unreachable.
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
		_, err := NewTarget(conf, nil).Letter(t.Context(), store.Outgoing{Work: store.Work{Payload: "{}"}})
		asked, isRetried := errors.AsType[*store.Unprepared](err)
		if !isRetried {
			t.Fatalf("%d %s: %v", c.status, c.body, err)
		}
		if asked.Evidence != store.NotSent || asked.Status != c.status || asked.Unreachable != c.outage {
			t.Errorf("%d %s: %+v", c.status, c.body, asked.Reply)
		}
	}
}
