package store

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"comanda/store/internal/engine"
	"comanda/store/internal/filetest"
	"comanda/store/internal/outbox"
	"comanda/store/internal/outbox/outboxtest"
	"comanda/store/internal/shop/shoptest"
)

var layer = &outboxtest.Layer[*DB]{Opener: Open}

func TestMain(m *testing.M) {
	// Every run draws the same inputs. The flag -rapid.seed=0 draws new ones.
	err := flag.Set("rapid.seed", "1")
	if err != nil {
		panic(err)
	}
	os.Exit(outboxtest.Parts{"open": childOpen, "arrive": childArrive, "modes": childModes, "put": childPut, "count": childCount, "fuse": childFUSE,
		"forget": childForget}.Run(m))
}

func (tx *Tx) sql() *engine.Tx { return outbox.SQL(tx.outboxTx) }

func (tx *Tx) exec(text string, args ...any) (int64, error) { return tx.sql().Exec(text, args...) }

func (tx *Tx) find(text string, args []any, dest ...any) (bool, error) {
	return tx.sql().Find(text, args, dest...)
}

// The shared fixtures, for this package's Tx.
var (
	accept           = shoptest.Accept[*Tx]
	begin            = outboxtest.Begin[*Tx]
	blob             = outboxtest.Blob
	byHand           = layer.ByHand
	claim            = outboxtest.Claim
	decision         = shoptest.Refunded
	decisionOf       = shoptest.DecisionOf
	dump             = outboxtest.Dump
	emptyPath        = outboxtest.EmptyPath
	folder           = filetest.Folder
	hold             = outboxtest.Hold[*Tx]
	idsOf            = outboxtest.IDs
	inBubble         = layer.InBubble
	later            = outboxtest.Later[*Tx]
	lookForVoid      = outboxtest.LookForVoid
	markRefund       = outboxtest.MarkRefund[*Tx]
	migratedPath     = layer.MigratedPath
	mustExec         = filetest.Exec
	mustMigrate      = layer.Migrate
	newMachine       = outboxtest.NewMachine
	newPath          = layer.NewPath
	noError          = outboxtest.NoError
	number           = outboxtest.Number
	open             = layer.Open
	openNew          = layer.New
	openOnServer     = layer.OnServer
	pesos            = shoptest.Pesos
	plan             = outboxtest.Plan
	put              = outboxtest.Put[*Tx]
	raw              = layer.Client
	scopeOf          = outboxtest.ScopeOf[*Tx]
	settle           = outboxtest.Settle[*Tx]
	settleAll        = outboxtest.SettleAll[*Tx]
	spawn            = outboxtest.Spawn
	startAndClaim    = outboxtest.StartAndClaim
	steps            = outboxtest.Steps
	takeOver         = outboxtest.TakeOver
	targetOf         = outboxtest.TargetOf
	ticket           = outboxtest.Ticket[*Tx]
	ticketOf         = outboxtest.TicketOf[*Tx]
	update           = outboxtest.Update[*Tx]
	void             = outboxtest.Void
	waitAll          = outboxtest.WaitAll[*Tx]
	wantEnds         = outboxtest.WantEnds
	wantError        = outboxtest.WantError
	wantIDs          = outboxtest.WantIDs
	wantNumber       = outboxtest.WantNumber
	wantWrongIndexes = outboxtest.WantWrongIndexes
)

type child = outboxtest.Child

const childEnv = outboxtest.ChildEnv

const gate = outboxtest.Gate

type machine = outboxtest.Machine

// cell is the first value of an answer as text, or "".
func cell(a Answer) string {
	if len(a.Rows) == 0 {
		return ""
	}
	return fmt.Sprint(a.Rows[0][0])
}

// sending is a refund in the hands of a worker, on a machine of its own.
func sending(t *testing.T) (m *machine, db *DB, c Claim, b Begin) {
	t.Helper()
	m = newMachine()
	db = open(t, migratedPath(t), m.Options())
	c, b = outboxtest.Sending(t, db)
	return m, db, c, b
}

// view reads one thing in a transaction of its own.
func view[T any](t testing.TB, db *DB, fn func(*Tx) (T, error)) T {
	t.Helper()
	return outboxtest.View(t, db, fn)
}
