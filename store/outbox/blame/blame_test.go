package blame

import (
	"testing"
	"time"
)

func TestJudge(t *testing.T) {
	var (
		up, shaky = Target{}, Target{Misses: 4}
		offline   = Target{Offline: true, Misses: 5}
		refusing  = Target{Refuses: true}
		busy      = Target{Busy: true}

		fresh  = Ticket{}
		tried  = Ticket{Failed: true}
		proven = Ticket{Failed: true, OthersTaken: true}
		known  = Ticket{Failed: true, FailsAlone: true}
	)
	send := func(o Outcome) Request { return Request{Outcome: o} }
	probe := func(o Outcome) Request { return Request{Outcome: o, Probe: true} }
	read := func(o Outcome) Request { return Request{Outcome: o, OnlyAsked: true} }
	own := func(o Outcome) Request { return Request{Outcome: o, OwnService: true} }
	once, longer := Target{Misses: 1}, Target{Offline: true, Misses: 6}

	for _, c := range []struct {
		name    string
		target  Target
		ticket  Ticket
		request Request
		want    Verdict
	}{
		{"a success ends an outage", offline, fresh, send(Took), Verdict{Target: up, Charge: true}},
		{"a probe's success ends every failing state", Target{true, true, true, 9}, fresh, probe(Took), Verdict{Target: up, Charge: true}},
		{"a success from before a refusal does not end it", refusing, fresh, send(Took), Verdict{Target: refusing, Charge: true}},
		{"nor one from before a 429", busy, fresh, send(Took), Verdict{Target: busy, Charge: true}},
		{"a lookup ends no refusal", refusing, tried, Request{Outcome: Answered, Probe: true, OnlyAsked: true}, Verdict{Target: refusing, Charge: true}},

		{"a refusal pauses at once", shaky, fresh, send(Refused), Verdict{Target: refusing}},
		{"so does a 401", up, fresh, send(LockedOut), Verdict{Target: refusing}},
		{"a refusal keeps the age of a hold", busy, fresh, probe(Refused), Verdict{Target: Target{Refuses: true, Busy: true}}},
		{"refused again after another's success", up, Ticket{RefusedAlone: true}, send(Refused), Verdict{Target: up, ToPerson: true}},
		{"also while another has paused the target", refusing, Ticket{RefusedAlone: true}, probe(Refused), Verdict{Target: refusing, ToPerson: true}},
		{"but not by a 401", refusing, Ticket{RefusedAlone: true}, probe(LockedOut), Verdict{Target: refusing}},

		{"what has not left is no ticket's fault", up, proven, send(Unsent), Verdict{Target: once}},
		{"not even a bad ticket's", shaky, known, send(Unsent), Verdict{Target: offline, FailsAlone: true}},

		{"a first miss", up, fresh, send(Missed), Verdict{Target: once, Charge: true}},
		{"a second one proves nothing", up, tried, send(Missed), Verdict{Target: once}},
		{"the fifth in a row", shaky, fresh, send(Missed), Verdict{Target: offline}},
		{"an outage is free", offline, tried, probe(Missed), Verdict{Target: longer}},
		{"for a bad ticket too", offline, known, probe(Crashed), Verdict{Target: longer, FailsAlone: true}},
		{"a miss after another's success", up, proven, send(Missed), Verdict{Target: once, Charge: true, FailsAlone: true}},
		{"it goes on paying, and stops no other", shaky, known, send(Missed), Verdict{Target: shaky, Charge: true, FailsAlone: true}},
		{"five such tickets may be an outage", shaky, proven, send(Missed), Verdict{Target: offline, Charge: true, FailsAlone: true}},
		{"but not by a 500", shaky, proven, send(Crashed), Verdict{Target: shaky, Charge: true, FailsAlone: true}},
		{"a gateway's second 500 proves nothing", up, tried, send(Crashed), Verdict{Target: once}},
		{"that of an application's service does", shaky, tried, own(Crashed), Verdict{Target: shaky, Charge: true}},
		{"five tickets show its outage", shaky, fresh, own(Crashed), Verdict{Target: offline}},

		{"a read's first miss is free", up, fresh, read(Missed), Verdict{Target: once}},
		{"so is a bad ticket's, without new proof", up, known, read(Missed), Verdict{Target: once, FailsAlone: true}},
		{"but not its 500", up, known, read(Crashed), Verdict{Target: up, Charge: true, FailsAlone: true}},

		{"a 429 holds at once", shaky, fresh, send(Busy), Verdict{Target: busy}},
		{"429 to everything is free", busy, known, probe(Busy), Verdict{Target: busy, FailsAlone: true}},
		{"a 429 shows that we are let in", Target{Offline: true, Refuses: true}, fresh, probe(Busy), Verdict{Target: busy}},
		{"a 429 after another's success", up, proven, send(Busy), Verdict{Target: once, Charge: true, FailsAlone: true}},
		{"and again", once, known, send(Busy), Verdict{Target: once, Charge: true, FailsAlone: true}},
		{"five such tickets hold the target", shaky, proven, send(Busy), Verdict{Target: busy, Charge: true, FailsAlone: true}},
	} {
		if got := Judge(c.target, c.ticket, c.request); got != c.want {
			t.Errorf("%s:\ngot  %+v\nwant %+v", c.name, got, c.want)
		}
	}
}

func TestPlan(t *testing.T) {
	const second, minute = time.Second, time.Minute
	asked := Probing{RetryBase: 5 * second, Repeatable: Forever}
	keys := Probing{RetryBase: 5 * second, Repeatable: 12 * time.Hour}
	neither := Probing{RetryBase: 5 * second}
	all := func(gap time.Duration) Plan { return Plan{Gap: gap, Oldest: true, Newest: true, Arrival: true} }

	for _, c := range []struct {
		name    string
		probing Probing
		outage  Outage
		want    Plan
	}{
		{"at first", keys, Outage{Swallows: true}, all(second)},
		{"a long retry-base does not slow it", Probing{RetryBase: time.Hour, Repeatable: Forever}, Outage{Lasted: 119 * second}, all(4 * second)},
		{"after two minutes", keys, Outage{Lasted: 2 * minute}, all(minute)},
		{"days of silence", asked, Outage{Lasted: 72 * time.Hour, Swallows: true}, Plan{Gap: minute, Newest: true, Arrival: true}},
		{"the keys may be forgotten", keys, Outage{Lasted: 30 * minute, Swallows: true, Misses: 60, Risked: 20},
			Plan{Gap: minute, Costly: true, Cautious: true, Arrival: true}},
		{"the spare risks are spent too", keys, Outage{Lasted: time.Hour, Swallows: true, Misses: 90, Risked: 26},
			Plan{Gap: minute, Costly: true, Cautious: true}},
		{"no keys", neither, Outage{Lasted: 20 * second, Swallows: true, Misses: 7, Risked: 2},
			Plan{Gap: 20 * second, Costly: true, Cautious: true, Oldest: true, Newest: true, Arrival: true}},
		{"each probe parks a ticket", neither, Outage{Lasted: 20 * minute, Swallows: true, Risked: 9},
			Plan{Gap: 20 * minute, Costly: true, Cautious: true}},
		{"for a day", neither, Outage{Lasted: 24 * time.Hour, Swallows: true, Risked: 30}, Plan{Gap: time.Hour, Costly: true, Cautious: true}},
		{"within retry-max", Probing{RetryMax: 5 * minute}, Outage{Lasted: time.Hour, Swallows: true, Risked: 30},
			Plan{Gap: 5 * minute, Costly: true, Cautious: true}},
		{"a day without a connection", neither, Outage{Lasted: 24 * time.Hour}, Plan{Gap: minute, Costly: true, Oldest: true, Newest: true, Arrival: true}},
		{"no keys, and nothing at risk", neither, Outage{Lasted: 20 * second}, Plan{Gap: 4 * second, Costly: true, Oldest: true, Newest: true, Arrival: true}},
	} {
		if got := c.probing.Plan(c.outage); got != c.want {
			t.Errorf("%s:\ngot  %+v\nwant %+v", c.name, got, c.want)
		}
	}
}
