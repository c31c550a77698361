package outbox_test

import (
	"flag"
	"os"
	"testing"

	"comanda/store/lab/filetest"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

var layer = outboxtest.OnOutbox(func(db *outbox.DB) *outbox.DB { return db })

func TestMain(m *testing.M) {
	// Every run draws the same inputs. The flag -rapid.seed=0 draws new ones.
	err := flag.Set("rapid.seed", "1")
	if err != nil {
		panic(err)
	}
	os.Exit(outboxtest.Parts{"hold": childHold, "drain": childDrain}.Run(m))
}

// The shared fixtures, for this package's Tx.
var (
	begin            = outboxtest.Begin[*outbox.Tx]
	blob             = outboxtest.Blob
	claim            = outboxtest.Claim
	dump             = outboxtest.Dump
	folder           = filetest.Folder
	hold             = outboxtest.Hold[*outbox.Tx]
	idsOf            = outboxtest.IDs
	inBubble         = layer.InBubble
	later            = outboxtest.Later[*outbox.Tx]
	lookForVoid      = outboxtest.LookForVoid
	markRefund       = outboxtest.MarkRefund[*outbox.Tx]
	migratedPath     = layer.MigratedPath
	mustExec         = filetest.Exec
	newMachine       = outboxtest.NewMachine
	newPath          = layer.NewPath
	noError          = outboxtest.NoError
	number           = outboxtest.Number
	open             = layer.Open
	openNew          = layer.New
	openOnServer     = layer.OnServer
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
	wantIDs          = outboxtest.WantIDs
	wantNumber       = outboxtest.WantNumber
	wantWrongIndexes = outboxtest.WantWrongIndexes
)

type child = outboxtest.Child

const gate = outboxtest.Gate

type machine = outboxtest.Machine

// fillDone puts n tickets in that are done.
func fillDone(t testing.TB, db *outbox.DB, n int) {
	t.Helper()
	update(t, db, func(tx *outbox.Tx) error {
		_, err := outbox.SQL(tx).Exec(outboxtest.SQLFillDone, n)
		return err
	})
}
