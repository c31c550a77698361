package workflows

import (
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

const rejects409 = "reject-statuses = [409]\n"

var conflict = response{status: 409, body: `{"detail":"no","code":"sold_out"}`}

func TestListedStatusRejectsAStep(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"", atLeastOnce} {
		sc := newScene(t, setup{effects: map[string]string{"charge": rejects409 + mode}})
		sc.willRespond("charge", conflict)
		sc.begin()
		sc.ends("rolled_back", "reserve free")
	}
}

// The first charge works and loses its response. Its repeats are rejected, and then the service replays its success.
func TestRejectionThatMayMeanStillRunningEndsNoDoubt(t *testing.T) {
	testrun.Slow(t, "a database for each kind of response")
	t.Parallel()
	transient := response{status: 422, body: `{"errorCode":"704"}`, header: "Transient-Error"}
	replayed := response{status: 409, body: conflict.body, header: "Idempotent-Replayed"}
	for name, c := range map[string]struct {
		settings  string
		rejection response
		want      string
	}{
		"409":                {rejects409 + remembersRefusals, conflict, "completed"},
		"409, at-least-once": {rejects409 + atLeastOnce, conflict, "completed"},
		"transient":          {remembersRefusals, transient, "completed"},
		"replayed 409":       {rejects409 + "key-ttl = '24h'", replayed, "rolled_back"},
		"409 with a code":    {"reject-codes = ['sold_out']\n" + remembersRefusals, conflict, "rolled_back"},
	} {
		t.Run(name, func(t *testing.T) {
			settings := "[effect.charge]\nurl = 'https://services.example/charge'\n" + c.settings
			sc := newScene(t, setup{effects: map[string]string{"charge": leftOut}, settings: settings})
			sc.will("charge", losesResponse)
			sc.willRespond("charge", c.rejection, c.rejection)
			sc.begin()
			sc.Advance(time.Hour)
			sc.waits(c.want, "", "")
		})
	}
}

func TestAlreadyDoneEndsAnUndoAndLeavesAStepWithoutAResult(t *testing.T) {
	testrun.Slow(t, "a database for each kind of response")
	t.Parallel()
	const answer = `answer = 'if .status == 404 then "already done" else "as usual" end'`
	gone := response{status: 404, body: `{"id":"of-the-error"}`}

	sc := newScene(t, setup{others: answer})
	sc.will("ship", refuses)
	sc.willRespond("void", gone)
	sc.begin()
	sc.ends("rolled_back", "reserve charge free")

	sc = newScene(t, setup{others: answer})
	sc.willRespond("reserve", gone)
	sc.begin()
	sc.waits("running", workflow.WaitsMissingResult, "reserve")
}

func TestAlreadyDoneByAnUnmarkedConflictEndsNoDoubt(t *testing.T) {
	testrun.Slow(t, "a database for each kind of response")
	t.Parallel()
	sc := newScene(t, setup{effects: map[string]string{"reserve": `answer = 'if .status == 409 then "already done" else "as usual" end'`}})
	sc.will("reserve", losesResponse)
	sc.willRespond("reserve", conflict)
	sc.begin()
	sc.Advance(time.Hour)
	sc.waits("completed", "", "") // by the replay, which has the result
}

func TestRejectionThatALookupFindsRollsBack(t *testing.T) {
	testrun.Slow(t, "a database for each kind of response")
	t.Parallel()
	for word, want := range map[string]string{"rejected": "rolled_back", "failed": "running"} {
		sc := newScene(t, setup{effects: map[string]string{"charge": hasLookup + "\nfound = '\"" + word + "\"'"}})
		sc.willRespond("charge", response{status: 202, body: `{"id":"c1"}`})
		sc.willRespond("lookup", response{status: 200, body: `{"id":"c1"}`})
		sc.begin()
		sc.Advance(time.Hour)
		got := sc.Run("run").State
		if string(got) != want {
			t.Errorf("after %s the run is %s, want %s", word, got, want)
		}
	}
}

const isRead = `method = "GET"`

func TestReadIsNeverInDoubt(t *testing.T) {
	testrun.Slow(t, "a database for each kind of response")
	t.Parallel()
	s := setup{effects: map[string]string{"ship": isRead}}

	sc := newScene(t, s)
	sc.will("ship", losesResponse, refuses)
	sc.begin()
	sc.Advance(time.Hour)
	sc.waits("rolled_back", "", "")

	sc = newScene(t, s)
	sc.will("ship", fails)
	sc.begin()
	sc.act(cancel)
	sc.waits("cancelled", "", "")
	sc.got("reserve charge ship void free")
}

func TestReadThatACancellationCameTooLateForCallsNoOperator(t *testing.T) {
	testrun.Slow(t, "a database for each kind of response")
	t.Parallel()
	sc := newScene(t, setup{effects: map[string]string{"ship": isRead}})
	sc.during["ship"] = func() {
		if err := sc.try(cancel); err != nil {
			t.Error(err)
		}
	}
	sc.begin()
	sc.ends("cancelled", "reserve charge ship void free")
}

func TestReadIsDoneInAnyStateUnlessItsAnswerSaysOtherwise(t *testing.T) {
	testrun.Slow(t, "a database for each kind of response")
	t.Parallel()
	const waitsWhileOpen = "\n" + `answer = 'if .body.status == "open" then "pending" else "as usual" end'`
	open, expired := response{status: 200, body: `{"id":"first","status":"open"}`}, response{status: 200, body: `{"id":"second","status":"expired"}`}
	for settings, want := range map[string]string{isRead: "first", isRead + waitsWhileOpen: "second"} {
		sc := newScene(t, setup{effects: map[string]string{"reserve": settings}})
		sc.willRespond("reserve", open, expired)
		sc.begin()
		sc.Advance(time.Hour)
		sc.sent("charge", `{"reservation":"`+want+`"}`)
	}
}
