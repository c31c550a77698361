package runview

import (
	"fmt"
	"strings"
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
		cause = "the database was restored or has failed over, and a timeout or a deadline may have sent the run down another branch in the lost one"
		advice = fmt.Sprintf("ask its services what the run has done there. If it has taken another branch than it would now, or was rolled back, "+
			"`comanda runs cancel %d`; otherwise `comanda runs continue %[1]d`", r.ID)
	}
	if d := r.story.Difference; d != nil {
		cause = fmt.Sprintf("in the file that the restore replaced, run %d %s", d.RunID, outcomesThere[d.Outcome])
		if len(d.OtherSteps) > 0 {
			cause += ". It was refreshed there, and had begun steps that this run neither knows nor undoes: " + strings.Join(d.OtherSteps, ", ")
		}
	}
	if r.blockingPivot != "" {
		advice = "say by `comanda tickets resolve` whether step " + r.blockingPivot + " has happened, " + advice
	}
	return cause, advice
}
