package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"comanda/handlers/acts"
	"comanda/handlers/acts/runview"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// chosenRuns are the runs of an act that may take all after a restore.
type chosenRuns struct {
	IDs      []int64 `arg:"" optional:"" name:"id" help:"The runs' numbers."`
	Restored bool    `env:"-" help:"Take all runs that wait after a restore or a failover, in place of numbers. Continuing them skips those that may have taken another branch, or that differ from the replaced file."`

	Previewed string `env:"-" placeholder:"MARK" help:"The confirmation token that the preview has printed. With it, the act takes only the runs of that preview."`
}

func (c chosenRuns) act(what runs.RunAction, filter runview.Filter) runview.Action {
	return runview.Action{RunAction: what, IDs: c.IDs, Restored: c.Restored, Filter: filter, Previewed: c.Previewed}
}

// runActFlags are shared by the acts on several runs.
type runActFlags struct {
	Yes bool `env:"-" help:"Really do it. Without this flag, an act that may take several runs is only previewed."`
	fileFlag
	jsonFlag
}

type runCancelCmd struct {
	chosenRuns
	actFilterFlags
	Key       string  `env:"-" placeholder:"KEY" help:"A run's idempotency key, in place of its number."`
	DoneSteps *string `env:"-" placeholder:"LIST" help:"The done steps as comanda runs show has listed them. The cancellation is refused if more are done by now, and otherwise asks and alerts about none of them."`
	NotSent   string  `env:"-" placeholder:"STEP" help:"Say that a lost database has not sent this step, for which the run's rollback waits, or that a restore has taken back this step, whose row is lost."`
	runActFlags
}

type runContinueCmd struct {
	chosenRuns
	Branched bool                `env:"-" help:"Take the runs that --restored skips since they may have taken another branch. The preview lists their choices, and only --previewed confirms it."`
	Workflow runview.FilterValue `env:"-" placeholder:"NAME" help:"With --branched: take only this workflow's runs."`
	runActFlags
}

type runEndCmd struct {
	IDs []int64 `arg:"" name:"id" help:"The runs' numbers."`
	runActFlags
}

type runDismissCmd struct {
	IDs []int64 `arg:"" optional:"" name:"id" help:"The runs' numbers."`
	actFilterFlags
	Previewed string `env:"-" placeholder:"MARK" help:"The confirmation token that the preview has printed."`
	runActFlags
}

type runRefreshCmd struct {
	chosenRuns
	actFilterFlags
	IgnoreLaterRuns bool `env:"-" help:"Have the filter also take a waiting run whose aggregate has a later run. Both may then complete."`
	DespiteError    bool `env:"-" help:"Refresh the runs with these numbers even if one of today's expressions will stop them."`
	runActFlags
}

type runSupplyCmd struct {
	ID     int64  `arg:"" name:"id" help:"The run's number."`
	Step   string `arg:"" name:"step" help:"The step's name."`
	Item   int    `env:"-" placeholder:"N" help:"The index of the element, from 0, if the step has each."`
	Result string `env:"-" required:"" placeholder:"JSON" help:"The result, as later steps are to see it: the step's result expression is not applied. It can also replace a signal's data on which an expression has failed."`
	fileFlag
	jsonFlag
}

type runSignalCmd struct {
	Args []string `arg:"" name:"id-and-signal" help:"The run's number unless --key is given, and then the signal's name."`
	Key  string   `env:"-" placeholder:"KEY" help:"The run's idempotency key, in place of its number."`
	Data string   `env:"-" placeholder:"JSON" help:"The signal's data, which becomes its step's result. The default is null."`
	fileFlag
	jsonFlag
}

func (c *runSignalCmd) Run(s *session) error {
	id, err := c.runID(s)
	if err != nil {
		return err
	}
	what := runs.RunAction{Do: runs.RunSignal, Signal: c.Args[len(c.Args)-1], Result: c.Data, Key: c.Key}
	return s.actOnRuns(runview.Action{RunAction: what, IDs: []int64{id}, IsByHand: true}, runActFlags{fileFlag: c.fileFlag, jsonFlag: c.jsonFlag})
}

func (c *runSignalCmd) runID(s *session) (int64, error) {
	if c.Key != "" && len(c.Args) == 1 {
		return s.runWithKey(c.DB, c.Key)
	}
	wrong := settings.Usage(errors.New("name the run and the signal, as in `comanda runs signal 12 approval` or `comanda runs signal --key expense:7 approval`"))
	if c.Key != "" || len(c.Args) != 2 {
		return 0, wrong
	}
	id, err := strconv.ParseInt(c.Args[0], 10, 64)
	if err != nil {
		return 0, wrong
	}
	return id, nil
}

func (c *runCancelCmd) Run(s *session) error {
	if c.Key != "" {
		id, err := s.runWithKey(c.DB, c.Key)
		if err != nil {
			return err
		}
		c.IDs = append(c.IDs, id)
	}
	if c.NotSent != "" && len(c.IDs) != 1 {
		return settings.Usage(errors.New("--not-sent is for one run: give its number"))
	}
	what := runs.RunAction{Do: runs.RunCancel, NotSent: c.NotSent}
	if c.DoneSteps != nil {
		if len(c.IDs) != 1 || c.Key != "" { // a key may have led to another run of its chain since
			return settings.Usage(errors.New("--done-steps is for one run: give its number"))
		}
		what.DoneSteps = runview.SplitDoneSteps(*c.DoneSteps)
	}
	return s.actOnRuns(c.act(what, c.filter()), c.runActFlags)
}

// runWithKey returns the id of the run that takes a signal or a cancellation for a key. It may not have started yet.
func (s *session) runWithKey(file, key string) (int64, error) {
	var found runview.Found
	err := s.view(file, "", func(tx *outbox.Tx) (err error) {
		found, err = runview.FindRecipient(tx, key)
		return err
	})
	switch {
	case err != nil:
		return 0, err
	case found.Run != nil:
		return found.Run.ID, nil
	case found.Pending != nil:
		return found.Pending.ID, nil
	}
	return 0, errors.New(found.Why)
}

func (c *runContinueCmd) Run(s *session) error {
	if c.Workflow != "" && !c.Branched {
		return settings.Usage(errors.New("--workflow belongs to --branched"))
	}
	act := c.act(runs.RunAction{Do: runs.RunContinue}, runview.Filter{})
	act.Restored = c.Restored || c.Branched
	act.Branched, act.OfWorkflow = c.Branched, string(c.Workflow)
	return s.actOnRuns(act, c.runActFlags)
}

func (c *runEndCmd) Run(s *session) error {
	return s.actOnRuns(runview.Action{RunAction: runs.RunAction{Do: runs.RunEnd}, IDs: c.IDs}, c.runActFlags)
}

func (c *runDismissCmd) Run(s *session) error {
	filter := c.filter()
	if filter.IsSet() == (len(c.IDs) > 0) {
		return settings.Usage(errors.New("name runs by their numbers, or else by a filter such as --workflow or --waiting"))
	}
	chosen := chosenRuns{IDs: c.IDs, Previewed: c.Previewed}
	return s.actOnRuns(chosen.act(runs.RunAction{Do: runs.RunDismiss}, filter), c.runActFlags)
}

func (c *runRefreshCmd) Run(s *session) error {
	act := c.act(runs.RunAction{Do: runs.RunRefresh, DespiteError: c.DespiteError}, c.filter())
	act.IgnoreLaterRuns = c.IgnoreLaterRuns
	return s.actOnRuns(act, c.runActFlags)
}

func (c *runSupplyCmd) Run(s *session) error {
	what := runs.RunAction{Do: runs.RunSupply, Step: c.Step, Item: c.Item, Result: c.Result}
	return s.actOnRuns(runview.Action{RunAction: what, IDs: []int64{c.ID}}, runActFlags{fileFlag: c.fileFlag, jsonFlag: c.jsonFlag})
}

// actOnRuns previews or carries out an act, and prints the result for each run.
func (s *session) actOnRuns(a runview.Action, f runActFlags) error {
	isBulk := a.Restored || a.Filter.IsSet()
	if isBulk == (len(a.IDs) > 0) || (a.Restored && a.Filter.IsSet()) {
		return settings.Usage(errors.New("choose the runs in one way: by their numbers, by --restored, or for cancel and refresh by a filter such as --workflow"))
	}
	if a.Previewed != "" && len(a.IDs) == 1 {
		return settings.Usage(errors.New("--previewed belongs to an act on several runs"))
	}
	a.Who = who()
	do := a.Carry
	isConfirmed := a.Previewed != "" || (f.Yes && !a.Branched)
	preview := !isConfirmed && (isBulk || len(a.IDs) > 1)
	if preview {
		do = a.Preview
	}
	var r runview.Report
	err := s.withFile(f.DB, func(db *store.DB) (err error) {
		r, err = do(s.ctx, db)
		return err
	})
	if err != nil {
		return usageOf(err)
	}
	rows := acts.MostAtOnce
	if isBulk {
		rows = matchingRows
	}
	if err := s.told(f.JSON, r, r.Text, func(row func(...string)) { runReportRows(r, rows, row) }); err != nil {
		return err
	}
	if preview && r.HasEffect() && a.Branched {
		return errors.New("nothing was done: add --previewed " + r.Previewed + " to do this for these runs")
	}
	if preview && r.HasEffect() && a.Do == runs.RunCancel {
		return errors.New("nothing was done: add --previewed " + r.Previewed + " to do this for these runs. " +
			"With --yes instead, each stops wherever it stands by then, and its rollback may ask about the steps that stay done")
	}
	if preview && r.HasEffect() && isBulk {
		return errors.New("nothing was done: add --previewed " + r.Previewed + " to do this for these runs, or add --yes for all that match by then")
	}
	if preview && r.HasEffect() {
		return errPreview
	}
	if !isBulk && slices.ContainsFunc(r.Refused, runview.One.WouldStop) {
		return fmt.Errorf("%w. Refresh such a run all the same? Then add --despite-error", leftAlone(len(r.Refused)))
	}
	if slices.ContainsFunc(r.Refused, func(one runview.One) bool { return one.Misfit != nil }) {
		return fmt.Errorf("%w. %s", leftAlone(len(r.Refused)), runview.MisfitAdvice)
	}
	return leftAlone(len(r.Refused))
}

func runReportRows(r runview.Report, most int, row func(...string)) {
	for _, c := range r.Choices {
		row("choice", strconv.Itoa(c.Runs), c.Text)
	}
	for _, one := range r.Runs[:min(len(r.Runs), most)] {
		row("run "+strconv.FormatInt(one.ID, 10), one.State, one.Key)
	}
	for _, one := range r.PastPivot[:min(len(r.PastPivot), most)] {
		row("left out", one.State, "run "+strconv.FormatInt(one.ID, 10)+" is past a pivot")
	}
	for _, one := range r.Refused[:min(len(r.Refused), most)] {
		row("left alone", one.State, one.Why)
	}
	for _, one := range r.Skipped[:min(len(r.Skipped), most)] {
		row("skipped", one.State, one.Why)
	}
	unlisted := max(len(r.Runs)-most, 0) + max(len(r.PastPivot)-most, 0) + max(len(r.Refused)-most, 0) + max(len(r.Skipped)-most, 0)
	if unlisted > 0 {
		row("and " + strconv.Itoa(unlisted) + " more: --json lists them all")
	}
}
