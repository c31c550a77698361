//go:build linux

package kits

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"comanda/e2e/internal/crash"
	"comanda/e2e/internal/e2etest"
	"comanda/store/lab/pglab"
)

// killAt starts a run, and kills the application when the run's function is at a point.
func (r *rig) killAt(t *testing.T, point, workflow, key string) {
	reached, release := r.hold(t, point, key)
	r.order(t, start(workflow, key, object{"value": key}))
	receive(t, reached, point)
	r.app.kill()
	release()
}

func testApplicationKilled(t *testing.T, r *rig) {
	for i, point := range callPoints {
		key := fmt.Sprint("killed-", i)
		r.killAt(t, point, "undone", key)
		r.deploy(t)
		r.awaitRun(t, key, "completed")
		wantJSON(t, "the result after a kill "+point, r.result(t, key), strconv.Quote(key))
		r.wantWrites(t, key, 1)
	}
}

// No finished ticket can show comanda that the lookup works, and the cancelled step may not be repeated.
func testFirstTicket(t *testing.T, r *rig) {
	r.killAt(t, "after the write", "plain", "first")
	r.killComanda(t)
	r.deploy(t)
	r.order(t, cancel("first"))
	r.serve(t)
	r.awaitRun(t, "first", "cancelled")
	r.wantWrites(t, "first", 0)
}

// The other crash points are those of orders and of effects that write to comanda's database.
func testComandaKilled(t *testing.T, r *rig) {
	for _, point := range strings.Fields(`relay.claimed effect.before_send effect.after_send plan.before_write plan.after_commit
		signal.before_write signal.after_commit timeout.before_write timeout.after_commit`) {
		r.serve(t, crash.CrashVar+"="+point)
		r.comanda.ExpectEnd()
		r.order(t, start("long", point, nil), pay(point))
		e2etest.Must(0, r.comanda.WaitKilled(t.Context()))(t)
		r.serve(t)
		r.awaitRun(t, point, "completed")
		r.wantWrites(t, point, 1)
		r.wantWrites(t, point+"-last", 1)
	}
}

// backUp saves comanda's database without the application's, and returns how to restore it.
func (r *rig) backUp(t *testing.T) (restore func()) {
	file := filepath.Join(t.TempDir(), "backup")
	if r.isSQLite {
		r.command(t, "backup", file)
		return func() {
			r.ownRows.Close()
			r.command(t, "restore", file)
			r.ownRows = open(t, r.comandaDB)
		}
	}
	run := func(program string, args ...string) {
		if _, stderr, code := e2etest.Run(t, nil, filepath.Join(e2etest.Must(pglab.Programs())(t), program), args...); code != 0 {
			t.Fatalf("%s: %s", program, stderr)
		}
	}
	run("pg_dump", "--schema", "comanda", "--file", file, r.comandaDB)
	return func() {
		run("psql", "--set", "ON_ERROR_STOP=1", "--command", "DROP SCHEMA comanda CASCADE", "--file", file, r.comandaDB)
		r.command(t, "restore", "--adopt")
	}
}

func testRestore(t *testing.T, r *rig) {
	finish := func() {
		r.awaitTicket(t, "ticket", "done")
		await(t, r.ownRows, "completed", "SELECT state FROM runs_v WHERE idempotency_key = 'run'")
	}
	r.exec(t, "INSERT INTO accounts VALUES ('stock', 10), ('wallet', 100)")
	e2etest.Must(0, r.comanda.EndGently(t.Context()))(t)
	r.order(t, add("write", "ticket", nil), start("checkout", "run", object{"units": 1, "price": 30, "packing": "return"}))
	restore := r.backUp(t)
	r.serve(t)
	finish()
	e2etest.Must(0, r.comanda.EndGently(t.Context()))(t)

	restore()
	var requests atomic.Int64
	r.intercept(func(http.ResponseWriter, request) bool { requests.Add(1); return false })
	r.serve(t)
	r.awaitRest(t, "run")
	r.command(t, "restore", "--caught-up")
	r.command(t, "runs", "continue", "--restored", "--yes")
	finish()
	if requests.Load() < 4 {
		t.Errorf("comanda has made %d requests since the restore, want one for each of four functions", requests.Load())
	}
	for _, note := range []string{"ticket", "run-reserve", "run-charge", "run-pack"} {
		r.wantWrites(t, note, 1)
	}
	await(t, r.appRows, "9\n70", "SELECT balance FROM accounts ORDER BY name")
}

// Each round starts checkouts, cancels some of the round before, and kills a process in the middle of a call.
func testSoak(t *testing.T, r *rig) {
	const rounds, perRound, stock, money = 8, 6, 1000, 1500
	seed := e2etest.Must(strconv.ParseUint(cmp.Or(os.Getenv("COMANDA_TEST_SEED"), "1"), 10, 64))(t)
	dice := rand.New(rand.NewPCG(seed, 0))
	r.exec(t, "INSERT INTO accounts VALUES ('stock', $1), ('wallet', $2)", stock, money)

	type checkout struct {
		key          string
		units, price int
	}
	var checkouts []checkout
	var cancellations []object
	for round := range rounds {
		tickets := cancellations
		cancellations = nil
		for range perRound {
			c := checkout{fmt.Sprint("cart", len(checkouts)), 1 + dice.IntN(5), 10 + dice.IntN(90)}
			checkouts = append(checkouts, c)
			packing := []string{"reject", "return", "return", "return"}[dice.IntN(4)]
			tickets = append(tickets, start("checkout", c.key, object{"units": c.units, "price": c.price, "packing": packing}))
			if dice.IntN(4) == 0 {
				cancellations = append(cancellations, cancel(c.key))
			}
		}

		kill, restart := r.app.kill, r.deploy
		if round%2 == 1 {
			kill, restart = r.comanda.Kill, r.serve
		}
		point, nth, killed := callPoints[dice.IntN(len(callPoints))], 1+dice.Int64N(perRound), make(chan struct{})
		var visits atomic.Int64
		r.atPoints(func(v visit) {
			if v.point == point && visits.Add(1) == nth {
				kill()
				close(killed)
			}
		})
		r.app.visit("/order", object{"note": "order", "tickets": tickets}) // the kill may come first
		receive(t, killed, "the kill")
		restart(t)
		r.order(t, tickets...)
	}

	units, spent, ends := 0, 0, map[string]int{}
	for _, c := range checkouts {
		state := r.awaitRest(t, c.key)
		ends[state]++
		stands := 0
		switch state {
		case "completed":
			units, spent, stands = units+c.units, spent+c.price, 1
		case "rolled_back", "cancelled":
		default:
			t.Errorf("%s is %s", c.key, state)
		}
		for step, undo := range map[string]string{"-reserve": "-free", "-charge": "-refund", "-pack": "-unpack"} {
			undone := 0
			if stands == 0 && ask(t, r.appRows, "SELECT count(*) FROM writes WHERE note = $1", c.key+step) != "0" {
				undone = 1
			}
			r.wantWrites(t, c.key+step, stands+undone)
			r.wantWrites(t, c.key+undo, undone)
		}
	}
	t.Logf("seed %d: %v", seed, ends)
	if len(ends) < 3 {
		t.Errorf("the soak lacks completed, rolled back or cancelled runs")
	}
	if got, want := ask(t, r.appRows, "SELECT balance FROM accounts ORDER BY name"), fmt.Sprintf("%d\n%d", stock-units, money-spent); got != want {
		t.Errorf("stock and money are %q, want %q", got, want)
	}
}
