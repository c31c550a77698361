package relay

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"comanda/relay/internal/background"
	"comanda/relay/internal/planner"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// A step with the key result keeps only a part of its response. That happens between the request and the transaction that
// records it, so the whole response is never stored.

// maxTrimCPUTime is short, since the ticket keeps its worker meanwhile, and its success is not recorded yet.
const maxTrimCPUTime = 2 * time.Second

// trimmers runs the expressions of all lanes. A decoded response can take tens of megabytes, so only one small and one large
// one are trimmed at a time.
type trimmers struct {
	small    background.Lock // also guards bySource
	large    background.Lock
	memory   int64 // for a large one
	bySource map[workflow.ResultExpression]*workflow.Trimmer
}

func newTrimmers(memory int64) trimmers {
	return trimmers{small: background.NewLock(), large: background.NewLock(), memory: memory, bySource: map[workflow.ResultExpression]*workflow.Trimmer{}}
}

// trim returns the part of a response that a job's step keeps.
func (t trimmers) trim(j *job, response string) (string, error) {
	kept, trimmer, err := t.trimSmall(j, response)
	if errors.Is(err, workflow.ErrOverBudget) {
		t.large.Lock()
		defer t.large.Unlock()
		kept, err = trimmer.Trim(response, workflow.Budget{Memory: t.memory, CPUTime: maxTrimCPUTime})
	}
	if err == nil {
		return kept, nil
	}
	if j.outgoing.Private != "" { // jq quotes values cut short, which no mask would recognise
		return "", errors.New("result: it has failed, and its message may contain personal data")
	}
	return "", err
}

func (t trimmers) trimSmall(j *job, response string) (kept string, trimmer *workflow.Trimmer, err error) {
	t.small.Lock()
	defer t.small.Unlock()
	source := j.step.result
	trimmer = t.bySource[source]
	if trimmer == nil {
		trimmer, err = workflow.NewTrimmer(source)
		if err != nil {
			return "", nil, err
		}
		t.bySource[source] = trimmer
	}
	trimmer = trimmer.ForRun(j.step.runKey)
	kept, err = trimmer.Trim(response, planner.BatchBudget)
	return kept, trimmer, err
}

// readResultExpression is part of loading a job. Nothing reads the result of an undo.
func readResultExpression(tx *outbox.Tx, j *job) (err error) {
	if !outbox.IsStepKey(j.ticket.Key) || form.IsUndoKey(j.ticket.Key) {
		return nil
	}
	j.step.result, err = runs.In(tx).ResultExpression(j.claim, j.ticket.ID)
	if err != nil {
		return err
	}
	j.outgoing.TrimsResult = j.step.result.Source != ""
	if !strings.Contains(j.step.result.Source, "$run") { // which saves most steps a read
		return nil
	}
	run, err := runs.In(tx).RunOfTicket(j.ticket.ID)
	j.step.runKey = run.Key
	return err
}

// trimReply leaves a success with the result that its step keeps. A response without JSON stays one, since only resultOf can
// tell whether it stands for null.
func (l *lane) trimReply(j *job, reply outbox.Reply) outbox.Reply {
	if j.step.result.Source == "" || reply.Evidence != outbox.Happened || reply.ResultIsLost {
		return reply
	}
	kept, err := l.r.trimmers.trim(j, cmp.Or(reply.Result, "null"))
	if err != nil {
		reply.Result = ""
		reply.ResultIsLost = true
		return reply.Saying(withMissingResult(reply.Why(), err))
	}
	if reply.Result == "" {
		j.step.resultOfNull = kept
		return reply
	}
	reply.Result = kept
	return reply
}

// trimFinding is trimReply for a lookup.
func (l *lane) trimFinding(j *job, f outbox.Finding) outbox.Finding {
	if j.step.result.Source == "" || f.Result == "" {
		return f
	}
	kept, err := l.r.trimmers.trim(j, f.Result)
	f.Result = kept
	if err != nil {
		return f.Saying(withMissingResult(f.Why(), err)).Hiding(j.outgoing.Hide)
	}
	return f
}

func withMissingResult(response outbox.Reason, err error) outbox.Reason {
	detail := response.Detail + "; the step's result is missing: " + err.Error()
	return outbox.NewReason(detail, outbox.CauseAnswered, "kind", "result_failed", "text", err.Error()).Quoting(response)
}
