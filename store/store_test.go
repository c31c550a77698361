package store

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/shop"
	"comanda/store/shop/shoptest"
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

func execIn(tx *outbox.Tx, text string, args ...any) (int64, error) {
	return outbox.SQL(tx).Exec(text, args...)
}

func findIn(tx *outbox.Tx, text string, args []any, dest ...any) (bool, error) {
	return outbox.SQL(tx).Find(text, args, dest...)
}

// The shared fixtures, for this package's Tx.
var (
	begin            = outboxtest.Begin[*outbox.Tx]
	blob             = outboxtest.Blob
	byHand           = layer.ByHand
	claim            = outboxtest.Claim
	decision         = shoptest.Refunded
	decisionOf       = shoptest.DecisionOf
	dump             = outboxtest.Dump
	emptyPath        = outboxtest.EmptyPath
	folder           = filetest.Folder
	hold             = outboxtest.Hold[*outbox.Tx]
	idsOf            = outboxtest.IDs
	inBubble         = layer.InBubble
	later            = outboxtest.Later[*outbox.Tx]
	lookForVoid      = outboxtest.LookForVoid
	markRefund       = outboxtest.MarkRefund[*outbox.Tx]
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
	put              = outboxtest.Put[*outbox.Tx]
	raw              = layer.Client
	scopeOf          = outboxtest.ScopeOf[*outbox.Tx]
	settle           = outboxtest.Settle[*outbox.Tx]
	settleAll        = outboxtest.SettleAll[*outbox.Tx]
	spawn            = outboxtest.Spawn
	startAndClaim    = outboxtest.StartAndClaim
	steps            = outboxtest.Steps
	takeOver         = outboxtest.TakeOver
	targetOf         = outboxtest.TargetOf
	ticket           = outboxtest.Ticket[*outbox.Tx]
	ticketOf         = outboxtest.TicketOf[*outbox.Tx]
	update           = outboxtest.Update[*outbox.Tx]
	void             = outboxtest.Void
	waitAll          = outboxtest.WaitAll[*outbox.Tx]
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
func cell(a db.Answer) string {
	if len(a.Rows) == 0 {
		return ""
	}
	return fmt.Sprint(a.Rows[0][0])
}

// sending is a refund in the hands of a worker, on a machine of its own.
func sending(t *testing.T) (m *machine, db *DB, c outbox.Claim, b outbox.Begin) {
	t.Helper()
	m = newMachine()
	db = open(t, migratedPath(t), m.Options())
	c, b = outboxtest.Sending(t, db)
	return m, db, c, b
}

// view reads one thing in a transaction of its own.
func view[T any](t testing.TB, db *DB, fn func(*outbox.Tx) (T, error)) T {
	t.Helper()
	return outboxtest.View(t, db, fn)
}

func accept(tx *outbox.Tx, id string) error { return shoptest.Accept(shop.In(tx), id) }
