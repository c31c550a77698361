package rules

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/store/outbox"
)

// Replies that do nothing and always come out the same.
var (
	notSent  = outbox.Reply{Evidence: outbox.NotSent, Detail: "connection refused", Unreachable: true}
	timedOut = outbox.Reply{Evidence: outbox.Unknown, Detail: "no answer in time", Unreachable: true}
	vague    = outbox.Reply{Evidence: outbox.Unknown, Status: 409, Detail: "409"}
	rejected = outbox.Reply{Evidence: outbox.Rejected, Status: 422, Detail: "422: no such card"}
	denied   = outbox.Reply{Evidence: outbox.Denied, Status: 401, Detail: "401: who are you"}
	noPlace  = outbox.Reply{Evidence: outbox.NoPlace, Status: 404, Detail: "404"}
)

func TestJudge(t *testing.T) {
	known, unsure, proven := outbox.Past{}, outbox.Past{Unknown: 1, Proven: true}, outbox.Past{Proven: true}
	html404 := noPlace
	html404.Unreachable = true
	later := vague
	later.RetryAfter = 3 * time.Hour
	busy := outbox.Reply{Evidence: outbox.NotYet, RetryAfter: time.Hour}
	open, its, targets := outbox.Blame{}, outbox.Blame{Charge: true}, outbox.Blame{Failing: true}
	charged := outbox.Requeue{WaitMS: 60_000, Failures: 1}
	for _, c := range []struct {
		name     string
		reply    outbox.Reply
		past     outbox.Past
		failures int64
		blame    outbox.Blame
		want     Verdict
	}{
		{"done", outbox.Reply{Evidence: outbox.Happened}, known, 0, its, Verdict{Outcome: "done", Do: DoMarkDone, Proves: true}},
		{"done after an unknown one", outbox.Reply{Evidence: outbox.Happened}, unsure, 0, its, Verdict{Outcome: "done", Do: DoMarkDone, Proves: true}},
		{"not sent", notSent, known, 0, open, Verdict{Outcome: "not sent", Do: DoRequeue, Requeue: outbox.Requeue{WaitMS: 60_000}}},
		{"not sent, offline", notSent, known, 0, targets, Verdict{Outcome: "not sent", Do: DoRequeue}},
		{"429 to all", busy, known, 2, targets, Verdict{Outcome: "not yet", Do: DoRequeue}},
		{"429 to it alone", busy, known, 1, its, Verdict{Outcome: "not yet", Do: DoRequeue, Requeue: outbox.Requeue{WaitMS: 3660_000, Failures: 1}}},
		{"its last 429", busy, known, 2, its, Verdict{Outcome: "not yet", Do: DoPark, Requeue: outbox.Requeue{WaitMS: 3660_000, Failures: 1}}},
		{"the same after an unknown one", busy, unsure, 2, its, Verdict{Outcome: "not yet", Do: DoRequeue, Requeue: outbox.Requeue{WaitMS: 3660_000, Failures: 1}}},
		{"rejected", rejected, known, 0, its, Verdict{Outcome: "rejected", Do: DoMarkDead}},
		{"rejected after an unknown one", rejected, unsure, 0, its, Verdict{Outcome: "unknown", Do: DoRequeue, Requeue: charged}},
		{"401", denied, unsure, 0, targets, Verdict{Outcome: "denied", Do: DoRequeue}},
		{"404 at an address that has answered", noPlace, proven, 0, targets, Verdict{Outcome: "no place", Do: DoRequeue}},
		{"404 for it alone", noPlace, proven, 0, outbox.Blame{ToPerson: true}, Verdict{Outcome: "no place", Do: DoPark}},
		{"404 in HTML at one that did", html404, proven, 0, its, Verdict{Outcome: "unknown", Do: DoRequeue, Requeue: charged}},
		{"409", vague, known, 0, its, Verdict{Outcome: "unknown", Do: DoRequeue, Requeue: charged}},
		{"503 with a wait", later, known, 0, its, Verdict{Outcome: "unknown", Do: DoRequeue, Requeue: outbox.Requeue{WaitMS: 3 * 3600_000, Failures: 1}}},
		{"time-out, offline", timedOut, known, 0, targets, Verdict{Outcome: "unknown", Do: DoRequeue}},
	} {
		got := Remote{KeyTTL: time.Hour, RetryBudget: 3}.Judge(outbox.Ticket{Failures: c.failures}, c.past, Remote{}.inLightOf(c.past, c.reply), time.Minute, c.blame)
		if got.Detail != "" && got.Cause.Code == "" {
			t.Errorf("%s: %q has no cause", c.name, got.Detail)
		}
		got.Requeue = got.Requeue.For(outbox.Reason{})
		got.Cause = outbox.Cause{}
		got.Detail = ""
		if diff := cmp.Diff(c.want, got, cmp.AllowUnexported(Verdict{})); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, diff)
		}
	}
	if got := (Remote{}).Judge(outbox.Ticket{}, known, timedOut, time.Minute, open); got.Do != DoPark {
		t.Errorf("an unknown answer of a target that honours no keys: %+v, want review", got)
	}
	if got := (Remote{CanLookup: true}).Judge(outbox.Ticket{}, known, timedOut, time.Minute, open); got.Do != DoRequeue {
		t.Errorf("the same where it can be asked: %+v, want another look", got)
	}
}

// The same reply means different things after different pasts.
func TestReplyInLightOfItsPast(t *testing.T) {
	for name, c := range map[string]struct {
		past    outbox.Past
		reply   outbox.Reply
		outcome outbox.Evidence
		do      VerdictKind
	}{
		"a 404 about its own payment":     {outbox.Past{}, outbox.Reply{Evidence: outbox.NoPlace, OwnPlace: true}, outbox.NoPlace, DoPark},
		"a failure after an unknown send": {outbox.Past{Unknown: 1}, outbox.Reply{Evidence: outbox.Failed}, outbox.Unknown, DoPark},
		"a stored refusal":                {outbox.Past{}, outbox.Reply{Evidence: outbox.Rejected, Replayed: true}, outbox.Rejected, DoMarkDead},
		"a proxy's 404, never proven":     {outbox.Past{}, outbox.Reply{Evidence: outbox.NoPlace, Unreachable: true}, outbox.NoPlace, DoRequeue},
		"made before":                     {outbox.Past{}, outbox.Reply{Evidence: outbox.Unknown, MadeBefore: true}, outbox.Unknown, DoRequeue},
	} {
		if v := (Remote{}).Judge(outbox.Ticket{}, c.past, Remote{}.inLightOf(c.past, c.reply), time.Second, outbox.Blame{}); v.Outcome != c.outcome || v.Do != c.do {
			t.Errorf("%s: %+v", name, v)
		}
	}
}
