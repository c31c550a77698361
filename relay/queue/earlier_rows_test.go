package queue_test

import (
	"context"
	"database/sql"
	"sync/atomic"
	"testing"
	"time"

	"comanda/relay/queue"
)

// These tests lose rows under a running program, so only a step's own transaction can notice it.

func TestStepAfterALostChargeWaits(t *testing.T) {
	inChild := newWallets().checkout
	delivery := &queue.Workflow[string, any]{Name: "delivery", Steps: []queue.Step{
		{Name: "take", Do: inChild.Steps[2].Do, Payload: inChild.Steps[2].Payload}}}
	inChild.Steps[2] = queue.Step{Name: "take", After: []string{"approval"}, Do: delivery}
	for name, c := range map[string]struct {
		flow *queue.Workflow[string, any]
		lost string
	}{
		"first element":    {newWallets().checkout, "%:charge:0"},
		"last element":     {newWallets().checkout, "%:charge:1"},
		"a child's charge": {newWallets().gift, "%"},
		"a child's step":   {inChild, "%"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newChargedRun(t, c.flow)
			r.takeBack(c.lost)
			r.decide(true)
			r.await("running", "lost_row")
			r.command("runs cancel ID --not-sent charge")
			r.await("cancelled", "")
			r.wantBooks(0, 0)
		})
	}
}

func TestStepAfterAPrunedChargeAsksOnce(t *testing.T) {
	for _, flow := range []*queue.Workflow[string, any]{newWallets().checkout, newWallets().gift} {
		r := newChargedRun(t, flow)
		r.prune("%")
		r.decide(true)
		r.await("running", "lost_row")
		r.command("runs continue ID")
		awaitState(t, r.q, "comanda.step:1:take:0", "done")
		r.wantBooks(-300, 1)
	}
}

func TestLaterElementLooksForTheNewestRow(t *testing.T) {
	var mayGoOn atomic.Bool
	take := queue.NewTxEffect("stock.take", func(_ context.Context, _ *sql.Tx, t queue.Ticket[int]) (int, error) {
		if t.Payload > 0 && !mayGoOn.Load() {
			return 0, queue.Later(10 * time.Millisecond)
		}
		return 0, nil
	}, nil)
	flow := newWallets().checkout
	flow.Steps[2] = queue.Step{Name: "take", After: []string{"approval"}, Do: take, Each: `[0, 1]`, Payload: ".item"}
	r := newChargedRun(t, flow)
	r.decide(true)
	awaitState(t, r.q, "comanda.step:1:take:0", "done")
	r.prune("%")
	r.await("running", "lost_row")
	wantText(t, rows(t, r.config.Database, `SELECT count(*) FROM run_steps WHERE tx_row = 'missing'`), "[[3]]")
	r.command("runs continue ID") // for charge
	r.command("runs continue ID") // for take
	mayGoOn.Store(true)
	awaitState(t, r.q, "comanda.step:1:take:1", "done")
}
