package relay

import (
	"cmp"

	"comanda/schema/workflow"
	"comanda/store"
)

// A step with the key result keeps only a part of its response. That happens between the request and the transaction that
// records it, so the whole response is never stored.

// trimmers runs the expressions of one lane, one at a time, since a decoded response can take tens of megabytes.
type trimmers struct {
	turn     chanLock
	bySource map[string]*workflow.Trimmer
}

func newTrimmers() trimmers {
	return trimmers{turn: newChanLock(), bySource: map[string]*workflow.Trimmer{}}
}

func (t trimmers) trim(source, response string, memory int64) (string, error) {
	t.turn.lock()
	defer t.turn.unlock()
	if t.bySource[source] == nil {
		trimmer, err := workflow.NewTrimmer(source)
		if err != nil {
			return "", err
		}
		t.bySource[source] = trimmer
	}
	return t.bySource[source].Trim(response, memory)
}

// readResultExpression is part of loading a job. Nothing reads the result of an undo.
func readResultExpression(tx *store.Tx, j *job) (err error) {
	if !store.IsStepKey(j.ticket.Key) || store.IsUndoKey(j.ticket.Key) {
		return nil
	}
	j.resultExpression, err = runsOf(tx).ResultExpression(j.claim, j.ticket.ID)
	j.outgoing.TrimsResult = j.resultExpression != ""
	return err
}

// trimReply leaves a success with the result that its step keeps. A response without JSON stays one, since only resultOf can
// tell whether it stands for null.
func (l *lane) trimReply(j *job, reply store.Reply) store.Reply {
	if j.resultExpression == "" || reply.Evidence != store.Happened || reply.ResultIsLost {
		return reply
	}
	kept, err := l.trimmers.trim(j.resultExpression, cmp.Or(reply.Result, "null"), l.r.planMemory)
	if err != nil {
		reply.Result = ""
		reply.ResultIsLost = true
		return reply.Saying(withMissingResult(reply.Why(), err))
	}
	if reply.Result == "" {
		j.resultOfNull = kept
		return reply
	}
	reply.Result = kept
	return reply
}

// trimFinding is trimReply for a lookup.
func (l *lane) trimFinding(j *job, f store.Finding) store.Finding {
	if j.resultExpression == "" || f.Result == "" {
		return f
	}
	kept, err := l.trimmers.trim(j.resultExpression, f.Result, l.r.planMemory)
	f.Result = kept
	if err != nil {
		return f.Saying(withMissingResult(f.Why(), err)).Hiding(j.outgoing.Hide)
	}
	return f
}

func withMissingResult(response store.Why, err error) store.Why {
	detail := response.Detail + "; the step's result is missing: " + err.Error()
	return store.NewWhy(detail, store.CauseAnswered, "kind", "result_failed", "text", err.Error()).Quoting(response)
}
