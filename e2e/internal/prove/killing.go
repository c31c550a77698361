package prove

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"comanda/store"
	"comanda/store/db"
)

// The load under which servers are killed.
const (
	killingClients = 4
	killingPause   = 10 * time.Millisecond // of a client between two orders: a card should not be worn out
	anyTime        = "at any time"
)

// deaths are the points at which a server is killed, and deathsTime says at which pass of the point.
var (
	deaths     = []string{"triage.before_commit", "triage.after_commit", "relay.claimed", "effect.before_commit", "effect.after_commit", anyTime}
	deathsTime = []int{1, 2, 5, 13}
)

// killing kills servers on a file, at every point in turn, while clients send them orders.
type killing struct {
	*Storm
	faultCounts
	at map[string]int // point → kills
}

// killAll kills servers on a proof's file for howLong while orders come in, then checks that each acknowledged order has
// exactly its effects. A server that has not come to its crash point within reach is killed wherever it is.
func killAll(ctx context.Context, p *Proof, prefix string, howLong, reach time.Duration) (*killing, error) {
	k := &killing{Storm: NewStorm(p, prefix), faultCounts: faultCounts{class: "faults.kills"}, at: map[string]int{}}
	k.Pause = killingPause
	if err := k.Start(""); err != nil {
		return k, err
	}
	if err := k.Open(ctx); err != nil {
		return k, err
	}
	storming, cancel := context.WithCancel(ctx)
	defer cancel()
	var clients sync.WaitGroup
	const seed = 1 // the orders and the pauses are the same in every run; where a kill lands still varies
	for i := range killingClients {
		clients.Go(func() { k.Send(storming, i, rand.New(rand.NewPCG(seed, uint64(i)))) })
	}
	err := k.inTurn(storming, time.Now().Add(howLong), reach, rand.New(rand.NewPCG(seed, killingClients)))
	k.Abandoned.Store(err != nil || ctx.Err() != nil)
	cancel()
	clients.Wait()
	if err != nil || ctx.Err() != nil {
		return k, errors.Join(err, ctx.Err())
	}
	return k, k.judge(ctx)
}

// inTurn kills one server after the other until the deadline, and at least once at each point. The last one lives.
func (k *killing) inTurn(ctx context.Context, deadline time.Time, reach time.Duration, r *rand.Rand) error {
	alive := context.WithoutCancel(ctx)
	for i := 0; i < len(deaths) || time.Now().Before(deadline); i++ {
		point := deaths[i%len(deaths)]
		plan := ""
		if point != anyTime {
			plan = fmt.Sprintf("%s:%d", point, deathsTime[i/len(deaths)%len(deathsTime)])
		}
		if err := k.again(alive, plan); err != nil {
			return err
		}
		overdue := time.After(reach)
		if point == anyTime {
			overdue = time.After(time.Duration(r.IntN(200)) * time.Millisecond)
		}
		select {
		case <-k.Server.Load().Gone: // it has killed itself
			k.at[point]++
		case <-overdue:
			k.at[anyTime]++ // by the next start
		case <-ctx.Done():
			return ctx.Err()
		}
		k.tried++
	}
	return k.again(alive, "")
}

// again kills the server if it still lives, and times how long the next one takes until it listens.
func (k *killing) again(ctx context.Context, plan string) error {
	began := time.Now()
	err := k.Restart(ctx, plan)
	if err == nil && k.Server.Load().URL != "" {
		k.recovered = append(k.recovered, time.Since(began))
	}
	return err
}

// where tells how many were killed at each point.
func (k *killing) where(in words) string {
	var at []string
	for _, point := range deaths {
		name := point
		if point == anyTime {
			name = in.text("kills.any-time")
		}
		at = append(at, fmt.Sprintf("%s %d", name, k.at[point]))
	}
	return strings.Join(at, ", ")
}

// judge waits until the storm's orders are carried out, ends the last server and audits the closed file.
func (k *killing) judge(ctx context.Context) error {
	drained := `SELECT EXISTS (SELECT 1 FROM outbox WHERE status IN ('pending', 'processing') AND aggregate_id` + among(k.Prefix) + `)`
	if err := k.Proof.Until(ctx, drained, "0"); err != nil {
		return err
	}
	if err := k.Proof.CloseFile(); err != nil {
		return err
	}
	if err := k.Proof.EndAll(ctx, k.Server.Load()); err != nil {
		return err
	}
	db, err := store.Open(ctx, k.Proof.File, db.Options{MustExist: true, ReadFor: examineFor})
	if err != nil {
		return err
	}
	defer db.Close()
	a, err := Audit(ctx, db, k.Prefix, k.Acknowledged)
	if err != nil {
		return err
	}
	k.count(a, "after the kills")
	for _, w := range k.Wrong {
		k.find(finding{"during the kills", "200 for every order, with the same tickets each time", w})
	}
	return nil
}
