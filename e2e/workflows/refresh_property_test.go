package workflows

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// TestRandomRefreshes deploys random changes under random runs, and refreshes those. The services check each request against the
// definition that its run has by then. A subtest's name is its seed, and every third has a restore.
func TestRandomRefreshes(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	verdicts := map[string]int{}
	t.Cleanup(func() {
		var all int
		for _, n := range verdicts {
			all += n
		}
		t.Logf("%d of %d refreshes have fitted: %v", verdicts["fits"], all, verdicts)
		if verdicts["fits"] == 0 || verdicts["fits"] == all {
			t.Error("the changes try only one side of the rule")
		}
	})
	for seed := range uint64(testrun.Size(1, 30)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			d := newDeployments(t, seed)
			d.play(seed%3 == 2)
			mu.Lock()
			defer mu.Unlock()
			for _, verdict := range d.verdicts {
				verdicts[verdict]++
			}
		})
	}
}

// deployments is one seed: its workflows, their services and their operator.
type deployments struct {
	*comandatest.Box
	t      *testing.T
	editor *editor
	db     *store.DB

	deployed []sketches
	runs     map[string]*changingRun
	stored   map[string]storedRequest // by effect and key
	isCalm   bool                     // the services succeed from now on
	verdicts []string
}

type changingRun struct {
	sketches                   // that it has now
	happened   map[job]string  // the results
	order      []string        // of the steps' first successes, by id
	mustFollow [][2]string     // a step, and one on which it depended at its request
	owesUndo   map[string]bool // the steps that had one at a request
	isRestored bool
	story      []string
}

type storedRequest struct {
	body, result string
	isRejected   bool
}

func effectsOfSketches() (settings string) {
	for _, name := range []string{"first", "second", "undo-first", "undo-second"} {
		settings += fmt.Sprintf("[effect.%s]\nurl = 'https://services.example/%[1]s'\nkey-ttl = '720h'\nremembers-refusals = true\n", name)
		settings += fmt.Sprintf("verbatim = true\nlookup-url = 'https://services.example/%s?key={key}'\n", name)
	}
	return settings
}

func settingsOfSketches(all []sketches) string {
	settings := effectsOfSketches()
	for _, one := range all {
		settings += tablesOf(one.definition())
	}
	return settings
}

func newDeployments(t *testing.T, seed uint64) *deployments {
	d := &deployments{t: t, editor: &editor{Rand: rand.New(rand.NewPCG(seed, 1))}, runs: map[string]*changingRun{}, stored: map[string]storedRequest{}}
	for i := range runsInAGame {
		flow := d.editor.newWorkflow(fmt.Sprint("flow", i))
		d.deployed = append(d.deployed, flow)
		d.runs[flow.name] = &changingRun{sketches: flow, happened: map[job]string{}, owesUndo: map[string]bool{}}
		d.runs[flow.name].note("starts with%s", tablesOf(flow.definition()))
	}
	d.Box = comandatest.Open(t, d.options())
	d.openStore()
	return d
}

func (d *deployments) options() comandatest.Options {
	return comandatest.Options{Settings: settingsOfSketches(d.deployed), Services: d, Now: newYearsNoon}
}

func (r *changingRun) note(format string, args ...any) {
	r.story = append(r.story, fmt.Sprintf(format, args...))
}

func (d *deployments) fault(r *changingRun, format string, args ...any) {
	d.t.Errorf("%s: %s\n%s", r.name, fmt.Sprintf(format, args...), strings.Join(r.story, "\n"))
}

// ServeHTTP is a service that stores the outcome of each key, and has a lookup.
func (d *deployments) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	effect := req.URL.Path[1:]
	if req.Method == http.MethodGet {
		stored := d.stored[effect+req.FormValue("key")]
		if stored.result == "" {
			w.WriteHeader(http.StatusNotFound)
			stored.result = `{"error":"not found"}`
		}
		fmt.Fprint(w, stored.result)
		return
	}
	body, _ := io.ReadAll(req.Body) // it is in memory
	var sent struct {
		job
		Version int
	}
	check(d.t, json.Unmarshal(body, &sent))
	r, key := d.runs[sent.Run], effect+req.Header.Get("Idempotency-Key")
	stored, isRepeat := d.stored[key]
	if !isRepeat {
		stored = storedRequest{body: string(body), isRejected: !d.isCalm && d.editor.oneIn(5)}
		d.checkNewRequest(r, effect, sent.job, sent.Version)
		if !stored.isRejected {
			stored.result = fmt.Sprintf(`{"id":"result-%d"}`, len(d.stored))
			r.happened[sent.job], r.order = stored.result, append(r.order, sent.Step)
		}
		d.stored[key] = stored
	}
	isLost := !d.isCalm && d.editor.oneIn(6)
	r.note("%s gets %s; repeat: %t, rejected: %t, response lost: %t", effect, body, isRepeat, stored.isRejected, isLost)
	if stored.body != string(body) && !r.isRestored {
		d.fault(r, "a key comes with another body than %s", stored.body)
	}
	switch {
	case isLost:
		respond(w, losesResponse, "")
	case stored.isRejected:
		respond(w, refuses, "")
	default:
		respond(w, succeeds, stored.result)
	}
}

func (d *deployments) checkNewRequest(r *changingRun, effect string, j job, version int) {
	s, exists := r.byID(j.Step)
	wantedEffect, wantedVersion := s.Effect, s.version
	if j.Undo {
		wantedEffect, wantedVersion = s.Undo, s.undoVersion
	}
	isElement := (s.items == 0 && j.Item == 0) || (j.Item >= s.firstItem && j.Item < s.firstItem+s.items)
	// A restored run repeats what its backup had, since a lost database may have sent that.
	isTodays := exists && effect == wantedEffect && isElement && (version == wantedVersion || r.isRestored)
	switch {
	case r.happened[j] != "":
		d.fault(r, "%+v happens twice", j)
	case !isTodays:
		d.fault(r, "%s gets %+v in version %d, which its run's definition would not send", effect, j, version)
	case j.Undo && s.Signal == "" && r.happened[job{Run: j.Run, Step: j.Step, Item: j.Item}] == "":
		d.fault(r, "%+v compensates nothing", j)
	case !j.Undo:
		r.owesUndo[s.id] = r.owesUndo[s.id] || s.Undo != ""
		for _, name := range r.definition().Ancestors(s.Name) {
			if ancestor := r.named(name); ancestor.Effect != "" {
				r.mustFollow = append(r.mustFollow, [2]string{s.id, ancestor.id})
			}
		}
	}
	isFollowed := func(pair [2]string) bool { return pair[1] == j.Step && slices.Contains(r.order, pair[0]) }
	if !j.Undo && slices.ContainsFunc(r.mustFollow, isFollowed) {
		d.fault(r, "%+v is sent after a step that depended on it", j)
	}
}

func (d *deployments) command(args ...string) {
	d.t.Helper()
	if output, err := d.Command(args...); err != nil {
		d.t.Fatalf("%s: %v\n%s", args, err, output)
	}
}

func (d *deployments) play(hasRestore bool) {
	d.command("targets", "pause", "second")
	for _, flow := range d.deployed {
		input := fmt.Appendf(nil, `{"run":%q,"total":%d}`, flow.name, d.editor.IntN(20))
		d.Add(enqueue.Ticket{Type: flow.name, Key: flow.name, AggregateID: flow.name, Payload: input})
	}
	d.Drain()
	if hasRestore {
		d.loseProgress()
	}
	for range 3 {
		d.deployAndRefresh()
		if d.editor.oneIn(2) {
			d.command("targets", "resume", "second")
		}
		d.operate(3)
		d.Advance(time.Duration(d.editor.IntN(3)) * 40 * time.Minute)
	}
	d.isCalm = true
	d.command("targets", "resume", "second")
	for round := 0; round < 60 && d.operate(1); round++ {
		d.Advance(3 * time.Hour)
	}
	for _, flow := range d.deployed {
		d.judge(d.runs[flow.name])
	}
}

// loseProgress lets the runs go on, and restores a backup from before.
func (d *deployments) loseProgress() {
	backup := filepath.Join(d.t.TempDir(), "backup.db")
	d.command("backup", backup)
	d.command("targets", "resume", "second")
	d.Drain()
	d.Stop()
	check(d.t, d.db.Close())
	d.Advance(time.Minute)
	d.command("restore", backup)
	for _, r := range d.runs {
		r.isRestored = true
		r.note("is restored")
	}
	d.Start(d.options())
	d.openStore()
	d.command("restore", "--caught-up")
}

func (d *deployments) deployAndRefresh() {
	for i, flow := range d.deployed {
		d.deployed[i] = d.editor.changed(d.runs[flow.name].sketches)
	}
	d.Stop()
	d.Start(d.options())
	for _, flow := range d.deployed {
		r := d.runs[flow.name]
		err := d.act(r, refresh)
		conflict, _ := errors.AsType[*runs.RunConflict](err)
		switch {
		case err == nil:
			r.sketches, d.verdicts = flow, append(d.verdicts, "fits")
			r.note("has now%s", tablesOf(flow.definition()))
		case conflict != nil && conflict.Misfit != nil:
			d.verdicts = append(d.verdicts, string(conflict.Misfit.Code))
		}
		if changes := workflow.Changes(d.Run(r.name).Definition, r.definition()); len(changes) > 0 {
			d.fault(r, "after the refresh (%v), its definition differs by %v", err, changes)
		}
	}
}

// openStore gives the operator a connection of their own.
func (d *deployments) openStore() {
	database, err := openStore(fileOf(d.t, d.Box), d.Box)
	check(d.t, err)
	d.t.Cleanup(func() { _ = database.Close() }) // a restore has closed it before
	d.db = database
}

// act fails the test for any error but a refusal.
func (d *deployments) act(r *changingRun, act runs.RunAction) error {
	id := d.Run(r.name).ID
	act.Who = "test"
	err := d.db.Update(context.Background(), func(tx *outbox.Tx) error {
		_, err := runs.In(tx).ActOnRun(id, act)
		return err
	})
	if _, isConflict := errors.AsType[*runs.RunConflict](err); !isConflict {
		check(d.t, err)
	}
	r.note("%s: %v", act.Do, err)
	return err
}

const sqlRefusedWrites = `SELECT count(*) FROM run_steps JOIN outbox ON outbox.id = ticket_id WHERE run_id = $1 AND cause = $2`

// operate helps one in so many runs on, and reports whether any is unfinished. The operator never lies.
func (d *deployments) operate(oneIn int) (isBusy bool) {
	d.Drain()
	for _, flow := range d.deployed {
		r, run := d.runs[flow.name], d.Run(flow.name)
		isBusy = isBusy || !run.State.Ended()
		if run.State.Ended() || !d.editor.oneIn(oneIn) {
			continue
		}
		r.note("is %s, and waits for %q at %s %s", run.State, run.WaitsFor, run.WaitsStep, run.WaitsDetail)
		var refused int
		check(d.t, d.DB().QueryRow(sqlRefusedWrites, run.ID, string(outbox.CauseWriteRefused)).Scan(&refused))
		if refused > 0 {
			d.fault(r, "the database refuses a write of a step: %+v", run.Steps)
		}
		for _, signal := range run.OpenSignals {
			if d.editor.oneIn(2) {
				_ = d.act(r, runs.RunAction{Do: runs.RunSignal, Signal: signal, Result: `{"id":"signal"}`})
			}
		}
		switch {
		case run.WaitsFor == workflow.WaitsRestored, run.WaitsFor == workflow.WaitsIrreversible:
			_ = d.act(r, goOn)
		case run.WaitsFor != "":
			d.answer(r, run)
		case d.editor.oneIn(8):
			_ = d.act(r, cancel)
		}
	}
	return isBusy
}

func (d *deployments) answer(r *changingRun, run runs.RunStory) {
	i := slices.IndexFunc(run.Steps, func(s runs.RunStep) bool {
		return s.Ref == workflow.Ref{Step: run.WaitsStep, Item: run.WaitsItem, Undo: run.WaitsUndo}
	})
	if i < 0 {
		return // judge reports a run that stays stuck
	}
	s := r.named(run.WaitsStep)
	j := job{Run: r.name, Step: s.id, Undo: run.WaitsUndo}
	if s.items > 0 {
		j.Item = s.firstItem + run.WaitsItem
	}
	if run.WaitsFor == workflow.WaitsMissingResult {
		_ = d.act(r, runs.RunAction{Do: runs.RunSupply, Step: s.Name, Item: run.WaitsItem, Result: r.happened[j]})
		return
	}
	act := operator.TicketAction{Do: outbox.ActRetry, SendAgain: true, Who: "test", Reason: "test"}
	if run.WaitsFor == workflow.WaitsInDoubt {
		act.Do, act.SendAgain, act.Happened = outbox.ActResolve, false, r.happened[j] != ""
	}
	err := d.db.Update(context.Background(), func(tx *outbox.Tx) error {
		t, err := tx.Ticket(run.Steps[i].TicketID)
		if err != nil {
			return err
		}
		act.LedgerType = t.EffectType
		_, err = shop.Operator(tx).Act(t.ID, act)
		return err
	})
	r.note("%s %+v: %v", act.Do, j, err)
}

func (d *deployments) judge(r *changingRun) {
	run := d.Run(r.name)
	isRolledBack := run.State == workflow.RolledBack || run.State == workflow.Cancelled
	if !run.State.Ended() {
		d.fault(r, "it stays %s, and waits for %q: %+v", run.State, run.WaitsFor, run.Steps)
		return
	}
	for j := range r.happened {
		s, exists := r.byID(j.Step)
		isUndone := r.happened[job{Run: j.Run, Step: j.Step, Item: j.Item, Undo: true}] != ""
		isKnown := slices.ContainsFunc(run.Steps, func(row runs.RunStep) bool {
			return row.Step == s.Name && row.Undo == j.Undo && (row.Status == workflow.Done || row.Status == workflow.DoneLate)
		})
		switch {
		case !exists || !isKnown:
			d.fault(r, "it is %s, and does not know that %+v has happened", run.State, j)
		case isRolledBack && (r.owesUndo[j.Step] || s.Undo != "") && !isUndone:
			d.fault(r, "%+v stays uncompensated", j)
		case run.State == workflow.Completed && isUndone:
			d.fault(r, "it is completed, although %+v was compensated", j)
		}
	}
	for _, s := range r.steps {
		isSkipped := slices.ContainsFunc(run.Steps, func(row runs.RunStep) bool { return row.Step == s.Name && row.Status == workflow.Skipped })
		if run.State == workflow.Completed && s.Effect != "" && !s.Optional && !isSkipped && !slices.Contains(r.order, s.id) {
			d.fault(r, "it is completed without step %s", s.Name)
		}
	}
}
