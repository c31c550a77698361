package steps

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"comanda/relay/internal/background"
	"comanda/relay/internal/job"
	"comanda/relay/internal/planner"
	"comanda/schema/translate"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// A step with the key result keeps only a part of its response. That happens between the request and the transaction that
// records it, so the whole response is never stored.

// maxTrimCPUTime is short, since the ticket keeps its worker meanwhile, and its success is not recorded yet.
const maxTrimCPUTime = 2 * time.Second

// Trimmers runs the expressions of all lanes. A decoded response can take tens of megabytes, so only one small and one large
// one are trimmed at a time.
type Trimmers struct {
	small    background.Lock // also guards bySource
	large    background.Lock
	memory   int64 // for a large one
	bySource map[workflow.ResultExpression]*workflow.Trimmer
}

func NewTrimmers(memory int64) Trimmers {
	return Trimmers{small: background.NewLock(), large: background.NewLock(), memory: memory, bySource: map[workflow.ResultExpression]*workflow.Trimmer{}}
}

// trim returns the part of a response that a job's step keeps.
func (t Trimmers) trim(j *job.Job, response string) (string, error) {
	kept, trimmer, err := t.trimSmall(j, response)
	if errors.Is(err, workflow.ErrOverBudget) {
		t.large.Lock()
		defer t.large.Unlock()
		kept, err = trimmer.Trim(response, workflow.Budget{Memory: t.memory, CPUTime: maxTrimCPUTime})
	}
	if err == nil {
		return kept, nil
	}
	if j.Outgoing.Private != "" { // jq quotes values cut short, which no mask would recognise
		return "", errors.New("result: it has failed, and its message may contain personal data")
	}
	return "", err
}

func (t Trimmers) trimSmall(j *job.Job, response string) (kept string, trimmer *workflow.Trimmer, err error) {
	t.small.Lock()
	defer t.small.Unlock()
	source := j.Step.Result
	trimmer = t.bySource[source]
	if trimmer == nil {
		trimmer, err = workflow.NewTrimmer(source)
		if err != nil {
			return "", nil, err
		}
		t.bySource[source] = trimmer
	}
	trimmer = trimmer.ForRun(j.Step.RunKey)
	kept, err = trimmer.Trim(response, planner.BatchBudget)
	return kept, trimmer, err
}

// readResultExpression leaves out an undo, since nothing reads its result.
func readResultExpression(tx *outbox.Tx, j *job.Job) (err error) {
	if !outbox.IsStepKey(j.Ticket.Key) || form.IsUndoKey(j.Ticket.Key) {
		return nil
	}
	j.Step.Result, err = runs.In(tx).ResultExpression(j.Claim, j.Ticket.ID)
	if err != nil {
		return err
	}
	j.Outgoing.TrimsResult = j.Step.Result.Source != ""
	if !strings.Contains(j.Step.Result.Source, "$run") { // which saves most steps a read
		return nil
	}
	run, err := runs.In(tx).RunOfTicket(j.Ticket.ID)
	j.Step.RunKey = run.Key
	return err
}

// TrimReply leaves a success with the result that its step keeps. A response without JSON stays one, since only resultOf can
// tell whether it stands for null.
func (r *Rules) TrimReply(j *job.Job, reply outbox.Reply) outbox.Reply {
	if j.Step.Result.Source == "" || reply.Evidence != outbox.Happened || reply.ResultIsLost {
		return reply
	}
	kept, err := r.Trimmers.trim(j, cmp.Or(reply.Result, "null"))
	if err != nil {
		reply.Result = ""
		reply.ResultIsLost = true
		return reply.Saying(withMissingResult(reply.Reason(), err))
	}
	if reply.Result == "" {
		j.Step.ResultOfNull = kept
		return reply
	}
	reply.Result = kept
	return reply
}

// TrimFinding leaves a lookup's result with the part that its step keeps.
func (r *Rules) TrimFinding(j *job.Job, f outbox.Finding) outbox.Finding {
	if j.Step.Result.Source == "" || f.Result == "" {
		return f
	}
	kept, err := r.Trimmers.trim(j, f.Result)
	f.Result = kept
	if err != nil {
		return f.Saying(withMissingResult(f.Reason(), err)).Hiding(j.Outgoing.Hide)
	}
	return f
}

func withMissingResult(response outbox.Reason, err error) outbox.Reason {
	detail := response.Detail + "; the step's result is missing: " + translate.Text(err)
	return outbox.NewReason(detail, outbox.CauseAnswered, "kind", "result_failed", "text", translate.Text(err)).Quoting(response)
}
