package home

import (
	"comanda/handlers/acts"
	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	runpages "comanda/handlers/console/internal/runs"
	"comanda/handlers/console/internal/trends"
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/views"
)

// workflowsPart is the first page's part about workflows.
type workflowsPart struct {
	Cards []workflowCard
	More  int // workflows without a card

	signals runs.SignalsWithoutRun
}

// workflowCard is how a workflow's runs stand.
type workflowCard struct {
	Name       string
	Target     *acts.Target    // nil if no run can start any more
	States     []runs.RunCount // the queued runs are not among the running ones
	Queued     int64
	NeedPerson int64
	Hour       trends.Hour
	NotStarted counted // tickets that wait to start a run
}

func (p *workflowsPart) read(tx *outbox.Tx, names []string) error {
	var counts runpages.RunCounts
	var queues map[string]runs.QueuedRuns
	err := tx.Together(func() error { return counts.Read(tx) }, db.Into(&p.signals, runs.In(tx).CountSignalsWithoutRun),
		db.Into(&queues, runs.In(tx).CountQueuedRuns))
	if err != nil {
		return err
	}
	shown := names[:min(len(names), MostEffects)]
	p.More = len(names) - len(shown)
	p.Cards, err = outbox.Map(tx, shown, func(name string) (workflowCard, error) {
		card := workflowCard{Name: name, Queued: queues[name].N, NeedPerson: runpages.CountWaiting(counts.Waiting, name)}
		for _, state := range runview.States {
			n := counts.InState(name, state)
			if state == workflow.Running {
				n -= card.Queued
			}
			if n > 0 || state == workflow.Running || state == workflow.Completed {
				card.States = append(card.States, runs.RunCount{Workflow: name, State: state, N: n})
			}
		}
		later, err := views.In(tx).NotYetDue(name)
		if err != nil {
			return card, err
		}
		card.NotStarted = countedOf(later.Scheduled)
		card.Hour, err = trends.ReadHour(tx, name)
		return card, err
	})
	return err
}

// add gives the cards what the page has read for its sentences: the waiting tickets, and the targets.
func (p *workflowsPart) add(s *CounterSheet) {
	for i := range p.Cards {
		card := &p.Cards[i]
		for _, t := range s.Waiting {
			if t.EffectType == card.Name && t.Status == outbox.StatusPending {
				card.NotStarted.N++
				card.NotStarted.IsMore = card.NotStarted.IsMore || t.Partial
			}
		}
		for _, t := range s.Targets {
			if t.Name == card.Name && page.IsWorkflow(t) {
				card.Target = &t
			}
		}
	}
}

// signalSentences warns of the signals that have had no run for five minutes. They go to review only after a day.
func (p *workflowsPart) signalSentences(l *page.Language) []page.Sentence {
	if p.signals.Overdue == 0 {
		return nil
	}
	text := l.Say("say.signals_without_run", "N", p.signals.Overdue)
	return []page.Sentence{{Level: "warn", Text: text, Link: "/rail?status=pending&type=comanda.signal"}}
}

// waitingGroup is the newest runs that need a person for one of runpages.CausesOfTheRun.
type waitingGroup struct {
	Cause string
	N     int64
	Runs  []runview.Listed
	More  int64
}

// readWaitingRuns needs the counts of readNeeds.
func (s *attentionSheet) readWaitingRuns(tx *outbox.Tx) error {
	var groups []waitingGroup
	for _, cause := range runpages.CausesOfTheRun {
		n := runpages.CountWaiting(s.waitingRuns, "", cause)
		if n > 0 {
			groups = append(groups, waitingGroup{Cause: string(cause), N: n})
		}
	}
	var err error
	s.RunGroups, err = outbox.Map(tx, groups, func(g waitingGroup) (_ waitingGroup, err error) {
		g.Runs, err = runview.List(tx, runs.RunFilter{WaitsFor: workflow.WaitCause(g.Cause), Limit: page.ShownLines})
		g.More = g.N - int64(len(g.Runs))
		return g, err
	})
	return err
}
