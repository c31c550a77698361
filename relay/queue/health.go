package queue

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"comanda/relay"
	"comanda/schema/health"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Health returns nil, or why this process can't do its work, such as a full disk, a damaged file, a database that is out of
// reach, a [Config.AppDB] that is not read, or a function that still runs after its timeout. It runs no query, so it suits a
// readiness probe after [Queue.Start]. A failing service or a dead letter is no such fault, and is only logged.
func (q *Queue) Health() error {
	if err := q.checkFile(); err != nil {
		return err
	}
	problems := q.current().Watchdog.Problems()
	faults := append(problems.AtLeast(health.Fault), problems.Only(health.CallOverdue, health.AppDBUnreadable, health.AppDBUndecided)...)
	if !q.isStarted.Load() {
		faults = faults.Without(health.LoopStalled, health.LaneStalled)
	}
	if len(faults) == 0 {
		return nil
	}
	return errors.New(faults.String())
}

// checkFile returns an error if the queue is closed, or its database is damaged or no longer at its path.
func (q *Queue) checkFile() error {
	if q.harness == nil && q.isClosed.Load() {
		return ErrClosed
	}
	db := q.current().DB
	if err := db.CheckPath(); err != nil {
		return errorOf(ErrDamaged, "%w: close the queue, and put the files back or restore a backup", err)
	}
	return db.Damage()
}

// libraryLoop keeps the watchdog from advising flags and settings that a queue does not have. Queue.problems has its own advice.
type libraryLoop struct{ *relay.Loop }

func (libraryLoop) Unaddressed() []string { return nil }

func (q *Queue) problems() health.List {
	all := slices.Concat(q.node.Boot.Problems(), q.node.Deployment.Problems(), q.node.AppDB.Problems())
	for _, ticketType := range q.node.Loop.Unaddressed() {
		all = append(all, health.New(health.TypeNotInQueue, ticketType, "IsOwn", outbox.IsOwnEffect(ticketType)))
	}
	return all
}

// refuseLostFile keeps Open from creating a database in the place of one that has sent tickets.
func refuseLostFile(path string) error {
	if db.IsURL(path) {
		return nil
	}
	at, err := backup.SwapAt(path) // it puts back a file that a killed restore has set aside
	if err != nil {
		return nil // opening says why
	}
	_, wasUsed := db.ShopOfBallast(at.File)
	info, err := os.Stat(at.File)
	isEmpty := err == nil && info.Size() == 0
	isLost := isEmpty || errors.Is(err, os.ErrNotExist)
	if !wasUsed || !isLost {
		return nil
	}
	return errorOf(ErrDamaged, "%s was in use and is gone or empty, and a new file would not know what was sent: put it back, "+
		"or run `comanda restore BACKUP --db %[1]s`. To begin anew, delete the files %[1]s*", path)
}

// explainFailure examines the file after a start has failed.
func explainFailure(ctx context.Context, path string, failure error) error {
	isExplained := errors.Is(failure, ErrDamaged) || errors.Is(failure, ErrOtherMachine) || errors.Is(failure, ErrCopied)
	if isExplained || db.IsURL(path) || ctx.Err() != nil {
		return failure
	}
	at, err := backup.SwapAt(path)
	if err != nil {
		return failure
	}
	condition := db.ConditionOf(ctx, at.File, true)
	_, wasUsed := db.ShopOfBallast(at.File)
	lacksHeader := wasUsed && condition == db.FileUnrecognised
	isBroken := slices.Contains([]db.Condition{db.FileOnlyWAL, db.FileCut, db.FileSpoilt}, condition)
	if !isBroken && !lacksHeader {
		return failure
	}
	return errorOf(ErrDamaged, "%s is damaged: keep its files, and run `comanda repair --db %[1]s` or restore a backup: %w", path, failure)
}

func refuseUnusable(db *store.DB) error {
	grounding := db.Grounding()
	switch grounding.Ground {
	case outbox.GroundFailover: // the upkeep accepts the loss where that is safe, and Health reports it until then
		return nil
	case outbox.GroundForeign, outbox.GroundHeld:
		return fmt.Errorf("%w: if that one is off for good, open it once with Config.Adopt; in a container, also set Config.Machine", ErrOtherMachine)
	case outbox.GroundUnconfirmedCopy:
		return fmt.Errorf("%w: if it was only moved, open it once with Config.Moved or run `comanda restore --moved --db %s`; "+
			"if it is an older copy, or you are not sure, use Config.Adopt or --adopt", ErrCopied, db.Path())
	case outbox.NotGrounded:
		if err := db.Damage(); err != nil {
			return fmt.Errorf("%w (give each command --db %s)", err, db.Path())
		}
		return nil
	}
	return errors.New(grounding.String())
}
