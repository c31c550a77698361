package runs

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/schema/workflow"
	"comanda/store/runs"
)

// bulkActView asks before an act on all runs that wait after a restore, or that match a filter.
type bulkActView struct {
	IsCancellation bool
	Workflows      []workflowCount
	Means          string // what the act does to them
	Compensation   string
	SentAtOnce     string // about the steps that a refresh lets go out now
	LeftAlone      string // about the runs that refuse it
	Misfits        []link // the first of those that keep an old definition, with their reasons
	PastPivot      string // about those that a cancellation leaves out
	Skipped        string // about those that only their numbers continue
	Choices        []choiceCount
	BranchedHref   string // the preview of the skipped runs that have an open choice
	Overtaken      string // about those whose customers may have tried again
	LeftOut        string // about those of them that a refresh does not take
	IncludeHref    string // the preview with those
	UnreadRows     bool
	Action         string // the form's address
	Do             string
	Previewed      string // binds the act to the runs that were counted
	Button         string // "" if the act would change nothing
}

// workflowCount counts one workflow's runs among them.
type workflowCount struct {
	Name, Href string
	N          int64
}

// choiceCount counts the runs with one open choice.
type choiceCount struct {
	Text string
	N    int64
}

// bulkAct is an act with the list of its runs.
type bulkAct struct {
	runview.Action
	list   runsSheet
	action string
	words  bulkWords
}

// bulkWords has the ids of the texts that depend on how the runs are chosen. The act completes the first two.
type bulkWords struct{ ask, means, leftAlone string }

var (
	restoredWords = bulkWords{"runs_restored.ask.", "runs_restored.means.", "runs_restored.left_alone"}
	branchedWords = bulkWords{"runs_restored.ask.", "runs_branched.means.", "runs_restored.left_alone"}
	matchingWords = bulkWords{"runs_matching.ask.", "runs_matching.means.", "runs_matching.left_alone"}
)

// readBulkAct reads the runs of an act from the address, which has the filters of the list.
func (c *Pages) readBulkAct(v *page.Visit, do string) (bulkAct, error) {
	act := runview.Action{RunAction: runs.RunAction{Do: do, Who: v.Who()}, Zone: c.Zone}
	badForm := page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	if v.Path() == restoredPath {
		if do != runs.RunContinue && do != runs.RunCancel {
			return bulkAct{}, badForm
		}
		act.Restored = true
		act.Branched = do == runs.RunContinue && v.QueryParam("branched") == "1"
		list := runsSheet{Waiting: string(workflow.WaitsRestored)}
		if act.Branched {
			return bulkAct{Action: act, list: list, action: branchedPath, words: branchedWords}, nil
		}
		return bulkAct{Action: act, list: list, action: restoredPath, words: restoredWords}, nil
	}
	list, err := readFilters(v)
	if err != nil {
		return bulkAct{}, err
	}
	for name := range v.QueryParams() { // a mistyped filter would widen the act
		if !slices.Contains(append(list.filters(), "do", ignoreLaterRuns, "lang"), any(name)) {
			return bulkAct{}, page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
		}
	}
	act.Filter = list.actFilter()
	if !act.Filter.IsSet() || !slices.Contains([]string{runs.RunRefresh, runs.RunCancel, runs.RunDismiss}, do) {
		return bulkAct{}, badForm
	}
	action := list.matchingPath()
	if v.QueryParam(ignoreLaterRuns) == "1" {
		act.IgnoreLaterRuns = true
		action += "&" + ignoreLaterRuns + "=1"
	}
	return bulkAct{Action: act, list: list, action: action, words: matchingWords}, nil
}

const (
	restoredPath = "/runs/restored"
	branchedPath = restoredPath + "?branched=1"
)

func (s *runsSheet) matchingPath() string {
	return fmt.Sprint("/runs/matching?", page.QueryWith(s.filters()...))
}

func (s *runsSheet) isOfEndedRuns() bool {
	return s.State != "" && workflow.State(s.State).Ended() && s.Waiting == ""
}

// actFilter is the zero value for a list without a filter, and for one of runs that have ended.
func (s *runsSheet) actFilter() runview.Filter {
	if s.State != "" && workflow.State(s.State).Ended() {
		return runview.Filter{}
	}
	return s.filter()
}

func newBulkActView(l *page.Language, act bulkAct, preview runview.Report) bulkActView {
	view := bulkActView{
		Means:        l.Say(act.words.means + act.Do),
		Compensation: l.Compensation(preview.Compensation),
		Action:       act.action,
		Do:           act.Do,
		Previewed:    preview.Previewed,
		UnreadRows:   preview.AwaitsUnreadRows(),
	}
	switch {
	case len(preview.Runs) > 0:
		view.Button = l.Say("runs_restored.button." + act.Do)
		view.IsCancellation = act.Do == runs.RunCancel
	case preview.EndsChains():
		view.Means, view.Button = "", l.Say("runs_matching.end_chains")
	default:
		view.Means = ""
	}
	if len(preview.Refused) > 0 {
		view.LeftAlone = l.Say(act.words.leftAlone, "N", len(preview.Refused))
	}
	for _, one := range preview.Refused {
		if one.Misfit != nil && len(view.Misfits) < page.PageRows {
			label := fmt.Sprint(page.Visible(one.Workflow), " ", one.ID, ": ", misfitText(l, *one.Misfit))
			view.Misfits = append(view.Misfits, link{Label: label, Href: page.RunPath(one.ID)})
		}
	}
	if len(preview.Skipped) > 0 {
		view.Skipped = l.Say("runs_restored.skipped", "N", len(preview.Skipped))
	}
	if preview.HasSkippedBranches() && !act.Branched {
		view.BranchedHref = branchedPath + "&do=" + act.Do
	}
	for _, c := range preview.Choices {
		view.Choices = append(view.Choices, choiceCount{Text: page.Capitalized(l.Locale().OpenChoice(c.Choice)), N: int64(c.Runs)})
	}
	if n, names := preview.SentAtOnce(); n > 0 {
		view.SentAtOnce = l.Say("runs_matching.sent_at_once", "N", n, "Names", names)
	}
	if preview.OvertakenRuns() != "" {
		view.Overtaken = l.Say("confirm.overtaken_runs", "Runs", preview.OvertakenRuns())
	}
	if len(preview.LeftOut) > 0 {
		view.LeftOut = l.LeftOutRuns(preview.LeftOutRuns())
		view.IncludeHref = act.action + "&do=" + act.Do + "&" + ignoreLaterRuns + "=1"
	}
	if len(preview.PastPivot) > 0 {
		view.PastPivot = l.Say("runs_matching.past_pivot", "N", len(preview.PastPivot))
	}
	byWorkflow := map[string]int64{}
	for _, r := range preview.Runs {
		byWorkflow[r.Workflow]++
	}
	for _, name := range slices.Sorted(maps.Keys(byWorkflow)) {
		act.list.Workflow = name
		view.Workflows = append(view.Workflows, workflowCount{Name: name, Href: ListPath(act.list.filters()...), N: byWorkflow[name]})
	}
	return view
}

// confirmBulkAct is GET /runs/restored?do=continue, and GET /runs/matching?workflow=checkout&do=refresh.
func (c *Pages) confirmBulkAct(v *page.Visit) error {
	act, err := c.readBulkAct(v, v.QueryParam("do"))
	if err != nil {
		return err
	}
	preview, err := act.Preview(v.Request().Context(), c.DB)
	if err != nil {
		return page.ActRefusal(err)
	}
	if !preview.HasEffect() && len(preview.Refused)+len(preview.LeftOut)+len(preview.Skipped) == 0 {
		return v.Tell("/runs", &page.Flash{Text: v.Lang.Say("runs_matching.none")})
	}
	title := v.Lang.Say("runs_matching.no_run." + act.Do)
	if len(preview.Runs) > 0 {
		title = v.Lang.Say(act.words.ask+act.Do, "N", len(preview.Runs))
	}
	return v.Show(http.StatusOK, "runs_restored", page.Sheet{Title: title, Body: newBulkActView(v.Lang, act, preview)})
}

// carryBulkAct is the POST of those pages. If it is cut off, the runs that it has not reached are unchanged.
func (c *Pages) carryBulkAct(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	act, err := c.readBulkAct(v, f.Get("do"))
	if err != nil {
		return err
	}
	act.Previewed = f.Get("previewed")
	if act.Previewed == "" {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	report, err := act.Carry(v.Request().Context(), c.DB)
	if errors.Is(err, runview.ErrNotAsPreviewed) {
		why := v.Lang.Say("runs_restored.changed")
		return v.Tell("/runs", &page.Flash{Text: v.Lang.Say("result.nothing"), Warn: true, Notes: []string{why}})
	}
	if err != nil {
		return page.ActRefusal(err)
	}
	flash := &page.Flash{}
	switch {
	case len(report.Runs) > 0:
		flash.Text = v.Lang.Say("runs_restored.did."+act.Do, "N", len(report.Runs))
	case report.EndsChains():
		flash.Text = v.Lang.Say("runs_matching.chains_end")
	default:
		flash.Text, flash.Warn = v.Lang.Say("result.nothing"), true
	}
	if len(report.Refused) > 0 {
		flash.Notes = []string{v.Lang.Say(act.words.leftAlone, "N", len(report.Refused))}
	}
	if len(report.Skipped) > 0 {
		flash.Notes = append(flash.Notes, v.Lang.Say("runs_restored.skipped", "N", len(report.Skipped)))
	}
	if len(report.PastPivot) > 0 {
		flash.Notes = append(flash.Notes, v.Lang.Say("runs_matching.past_pivot", "N", len(report.PastPivot)))
	}
	if len(report.LeftOut) > 0 {
		flash.Notes = append(flash.Notes, v.Lang.LeftOutRuns(report.LeftOutRuns()))
	}
	if report.AwaitsUnreadRows() {
		flash.Notes = append(flash.Notes, v.Lang.Say("refused.unread_rows"))
	}
	return v.Tell("/runs", flash)
}
