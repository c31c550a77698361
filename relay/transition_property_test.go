package relay

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// randomWorkflow has one step at most that fails its run.
func randomWorkflow(dice *rand.Rand) workflow.Definition {
	d := workflow.Definition{Name: "flow"}
	oneIn := func(n int) bool { return dice.IntN(n) == 0 }
	fails := oneIn(3)
	mayFail := fails
	for i := range 1 + dice.IntN(6) {
		s := workflow.Step{Name: fmt.Sprint("s", i), Effect: "test"}
		for _, earlier := range d.Steps {
			if oneIn(2) {
				s.After = append(s.After, earlier.Name)
			}
		}
		if oneIn(2) {
			s.Undo = "test"
		}
		switch kind := dice.IntN(12); {
		case kind == 0:
			s.When = ".input.n > 5"
		case kind == 1:
			s.When = ".input.n < 5"
		case kind == 2:
			s.Each = fmt.Sprintf("[range(%d)]", dice.IntN(3))
		case kind == 3:
			s.Result = ".result.length"
		case kind == 4 && !fails: // a rollback judges no result that comes after it has begun
			s.FailWhen = ".result.length == 0"
		case kind == 5:
			s.Payload, s.Optional = `"refused"`, true
		case kind == 6 && len(s.After) > 0:
			s.Payload = fmt.Sprintf("[.steps.%s]", s.After[0])
		case kind >= 9 && mayFail:
			s.Payload, mayFail = `"refused early"`, false
		}
		d.Steps = append(d.Steps, s)
	}
	switch dice.IntN(6) {
	case 0:
		d.Deadline = "1h"
	case 1:
		d.Exclusive = "queue"
	case 2:
		d.MaxRuns, d.MaxRunsBy = 2, ".input.n"
	case 3:
		d.Output, d.OnEnd = "[.input, .steps.s0]", "test"
	}
	return d
}

// answerInRounds takes a second, so that a loop sends the same steps side by side as passes do. The refusal that fails a run comes
// before its siblings' responses, as it does for a pass.
func (f flows) answerInRounds(_ context.Context, l outbox.Request) outbox.Reply {
	body := string(l.Body)
	time.Sleep(halfASecond)
	if !strings.HasSuffix(body, `"refused early"`) {
		time.Sleep(halfASecond)
	}
	if strings.HasSuffix(body, `"refused"`) || strings.HasSuffix(body, `"refused early"`) {
		return rejected
	}
	reply := f.g.Perform(l)
	reply.Result = fmt.Sprintf(`{"length":%d}`, len(body))
	return reply
}

// dependsOnOrder reports whether a column tells when or by whom its row was written. Then only its being NULL is compared.
func dependsOnOrder(column string) bool {
	isOfKind := func(kind string) bool { return column == kind || strings.HasSuffix(column, "_"+kind) }
	return slices.ContainsFunc([]string{"seq", "at", "ms", "token", "version", "ticket_id", "run_id", "holder"}, isOfKind) || column == "id"
}

func (f flows) storedRows() (all []string) {
	for _, table := range []string{"outbox", "ledger", "attempts", "runs", "run_steps", "run_timers", "step_windows", "ticket_counts", "run_counts"} {
		answer, err := f.db.Query(f.Context(), "SELECT * FROM "+table)
		if err != nil {
			f.Fatal(err)
		}
		for _, row := range answer.Rows {
			text := table
			for i, value := range row {
				if value != nil && dependsOnOrder(answer.Columns[i]) {
					value = "set"
				}
				text += fmt.Sprintf("\n%s = %v", answer.Columns[i], value)
			}
			all = append(all, text)
		}
	}
	slices.Sort(all)
	return all
}

const randomInput = `{"n":3}`

// rowsByPasses has no loop. So each plan reads its run, and each step is claimed by its lane.
func rowsByPasses(t *testing.T, d workflow.Definition) (rows []string) {
	synctest.Test(t, func(t *testing.T) {
		f, r := newFlows(t, d.Steps, defined(d))
		f.g.Set(f.answerInRounds)
		f.begin("run", randomInput)
		for range 2*len(d.Steps) + 2 {
			if _, err := r.RunOnce(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		rows = f.storedRows()
	})
	return rows
}

func (f flows) wantStoryAsRead(told *runs.RunStory) {
	var read runs.RunStory
	err := f.db.View(f.Context(), func(tx *outbox.Tx) (err error) {
		read, err = runs.In(tx).RunStory(told.ID)
		return err
	})
	diff := cmp.Diff(read, *told, cmp.Exporter(func(reflect.Type) bool { return true }), cmpopts.EquateEmpty())
	if err != nil || diff != "" {
		f.Errorf("the story from memory (-read +told): %v\n%s", err, diff)
	}
}

func TestCacheChangesNoRow(t *testing.T) {
	seeds := pgtest.Either(40, 8)
	told := 0
	for seed := range uint64(seeds) {
		d := randomWorkflow(rand.New(rand.NewPCG(seed, 0)))
		want := rowsByPasses(t, d)
		withFlow(t, d.Steps, defined(d), func(f flows) {
			f.g.Set(f.answerInRounds)
			synctest.Wait()
			f.start("run", randomInput)
			story, err := new(store.RunWaiters).Await(f.Context(), f.db, runs.AwaitedStep{Key: "run"})
			if err != nil {
				f.Fatal(err)
			}
			if story != nil {
				told++
				f.wantStoryAsRead(story)
			}
			time.Sleep(time.Minute)
			if diff := cmp.Diff(want, f.storedRows()); diff != "" {
				text, _ := json.Marshal(d)
				f.Errorf("seed %d, %s (-by passes +by transitions):\n%s", seed, text, diff)
			}
		})
	}
	if told < seeds/4 {
		t.Errorf("only %d of %d runs stayed in memory to their end", told, seeds)
	}
}
