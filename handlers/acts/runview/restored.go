package runview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/acts"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// outcomesThere words each runs.RunDifference.Outcome.
var outcomesThere = map[string]string{
	"completed":   "had completed",
	"failed":      "had ended as failed",
	"rolled_back": "was rolled back",
	"cancelled":   "was cancelled",
	"begun":       "had started already",
	"rerun":       "had been added as a rerun already",
}

// waitAfterRestore explains a restored run. A fact from the replaced file takes the place of any guess about it.
func (r Run) waitAfterRestore() (cause, advice string) {
	cause = "the database was restored or has failed over, and the lost one may have rolled the run back"
	advice = fmt.Sprintf("look at its services, then `comanda runs continue %d` or `comanda runs cancel %[1]d`", r.ID)
	if r.MayHaveBranched {
		cause = "the database was restored or has failed over, and the run may have taken another branch in the lost one: " + acts.English.OpenChoice(r.OpenChoice)
		advice = fmt.Sprintf("ask its services what the run has done there. If it has taken another branch than it would now, or was rolled back, "+
			"`comanda runs cancel %d`; otherwise `comanda runs continue %[1]d`", r.ID)
	}
	if r.OpenChoice != nil && r.OpenChoice.Cause == workflow.ByDeploy {
		advice = fmt.Sprintf("ask its services under which keys the run has sent its steps there. `comanda runs continue %d` only if it has sent "+
			"none, or has used the step names that it has now; otherwise `comanda runs cancel %[1]d`", r.ID)
	}
	if d := r.story.Difference; d != nil {
		state := fmt.Sprintf("in the file that the restore replaced, run %d %s", d.RunID, outcomesThere[d.Outcome])
		cause = strings.Join(append([]string{state}, acts.English.LostRun(d.Known)...), "; ")
		if len(d.Known.Departures) > 0 {
			advice = fmt.Sprintf("if what it did there is to stand, `comanda runs end %d` sends and undoes nothing more. `comanda runs cancel %[1]d` "+
				"undoes only the steps that this run has. `comanda runs continue %[1]d` takes the other path IN ADDITION to what was sent there", r.ID)
		}
	}
	if r.blockingPivot != "" {
		advice = "say by `comanda tickets resolve` whether step " + r.blockingPivot + " has happened, " + advice
	}
	return cause, advice
}

// skipIfHeld marks a run that the act must leave to another decision, unless the act names it.
func (a Action) skipIfHeld(tx *outbox.Tx, r runs.Run) (One, error) {
	one := oneOf(r)
	if !a.Restored || a.Do != runs.RunContinue {
		return one, nil
	}
	hasDifference, err := runs.In(tx).HasDifference(r)
	switch {
	case hasDifference:
		one.Why = fmt.Sprintf("only its number continues run %d: `comanda runs show %[1]d` says why", r.ID)
	case r.MayHaveBranched && !a.Branched:
		one.Why = fmt.Sprintf("run %d may have taken another branch: `comanda runs show %[1]d` says where, and `comanda runs continue --branched` previews all such runs", r.ID)
	}
	one.isSkipped = one.Why != ""
	return one, err
}

// branchedAmong returns the runs of an act with Branched.
func (a Action) branchedAmong(held []One) []One {
	return slices.DeleteFunc(held, func(one One) bool { return !one.mayHaveBranched || one.Workflow != cmp.Or(a.OfWorkflow, one.Workflow) })
}

// ChoiceCount is how many runs of an act have the same open choice.
type ChoiceCount struct {
	Choice *workflow.Choice `json:"open_choice,omitempty"` // as in runs.Run
	Text   string           `json:"text"`
	Runs   int              `json:"runs"`
}

func countChoices(all []One) (counts []ChoiceCount) {
	places := map[string]int{}
	for _, one := range all {
		text := acts.English.OpenChoice(one.choice)
		if _, isCounted := places[text]; !isCounted {
			places[text] = len(counts)
			counts = append(counts, ChoiceCount{Choice: one.choice, Text: text})
		}
		counts[places[text]].Runs++
	}
	return counts
}

// HasSkippedBranches reports whether an act with Branched would take some of the skipped runs.
func (r Report) HasSkippedBranches() bool {
	return slices.ContainsFunc(r.Skipped, func(one One) bool { return one.mayHaveBranched })
}
