package outbox

import (
	"context"
	"fmt"
	"strings"

	"comanda/store/db"
	"comanda/store/db/postgres"
)

// server is nil for a file.
func (d *DB) server() *postgres.Server { return db.ServerOf(d.file) }

const sqlEpochSince = `SELECT 1 FROM epochs WHERE began_at > $1 LIMIT 1`

// afterFailover puts the unfinished tickets in doubt before any of them can be claimed or sent (TestFailoverBeginsAnEpoch).
func (tx *Tx) afterFailover() error {
	asynchronous, seenAt := tx.db.server().Writer.Doubt()
	if seenAt != 0 {
		begunAlready, err := tx.sql.Find(sqlEpochSince, []any{seenAt}, new(int64))
		if err != nil {
			return err
		}
		if begunAlready {
			return nil
		}
	}
	cause := ByRecovery
	if asynchronous {
		cause = ByFailover
	}
	tx.sql.OnCommit(func() {
		tx.db.opt.Log.Warn("the database was " + cause + ", and may lack the last orders and refunds. Tickets that may have been sent are looked up, " +
			"repeated under their keys or need attention, until the senders have repeated their orders and you run `comanda restore --caught-up`")
	})
	replayedAt, err := tx.lastReplayedCommit()
	if err != nil {
		return err
	}
	foundLate := seenAt != 0 // other processes may have sent from this database meanwhile
	_, err = tx.beginEpoch(epochStart{cause: cause, who: "failover", promoted: true, unbounded: foundLate, replayedAt: replayedAt})
	return err
}

// timeline is that of a write, and "" on a file.
func (tx *Tx) timeline() postgres.Timeline {
	if !tx.db.OnServer() {
		return ""
	}
	if timeline := tx.sql.PlainTimeline(); timeline != "" {
		return timeline
	}
	return tx.db.server().Writer.Timeline
}

// Outlived reports, in a write, whether a claim was made before a failover that may have lost commits. The ids of its
// tickets and attempts may then belong to others.
func (tx *Tx) Outlived(c Claim) bool {
	if !tx.timeline().PromotedSince(c.timeline) {
		return false
	}
	return FailedOver(tx.db) || (c.timeline.Alone() && !tx.switchedOverCleanly(c.timeline))
}

// switchedOverCleanly reports whether no process has lost a commit since a timeline.
func (tx *Tx) switchedOverCleanly(since postgres.Timeline) bool {
	epoch, err := tx.Epoch()
	if err != nil { // which has ended the transaction
		return false
	}
	return !epoch.Open() && tx.db.server().Writer.KeptCommitsSince(since)
}

// FailedOver reports whether a server has lost acknowledged commits, and no operator has accepted that.
func FailedOver(db *DB) bool { return db.OnServer() && db.server().Damage().LostCommits > 0 }

const sqlAfterAsynchronousFailover = `SELECT 1 FROM epochs WHERE id = (SELECT max(id) FROM epochs) AND cause = '` + ByFailover + `'`

// LostOnlyTickets reports whether the promotion of an asynchronous standby has lost commits, and no order or message with them.
// Any other loss is unexpected, and Outlived needs it on record until the workers from before it have ended.
func LostOnlyTickets(tx *Tx) (bool, error) {
	if !FailedOver(tx.db) {
		return false, nil
	}
	t := tx.db.server().Damage()
	if t.LostOrders > 0 || t.LostDeliveries > 0 {
		return false, nil
	}
	return tx.sql.Find(sqlAfterAsynchronousFailover, nil, new(int64))
}

// AcceptFailover undoes FailedOver.
func AcceptFailover(tx *Tx, who string) error {
	if !FailedOver(tx.db) {
		return nil
	}
	t := tx.db.server().Damage()
	if err := tx.db.server().Writer.AcceptLoss(context.Background()); err != nil {
		return err
	}
	detail := fmt.Sprintf("%d acknowledged orders were lost in a failover, and %d messages", t.LostOrders, t.LostDeliveries)
	return LogSaying(tx, who, "loss accepted", "", detail, Says("lost_in_failover", "orders", fmt.Sprint(t.LostOrders), "messages", fmt.Sprint(t.LostDeliveries)))
}

// TrustsStorage reports whether the address of a database on a server has postgres.TrustStorage.
func TrustsStorage(db *DB) bool { return db.server().TrustsStorage() }

// A failover has the consequences of a restore, and must not be called one. The sentences about a restore are released, and
// audit trails hash them, so a failover gets sentences of its own, and their causes get ArgPromoted.

// ArgPromoted is "yes" among the arguments of a cause whose gap began with a failover.
const ArgPromoted = "promoted"

const (
	failedOver          = "the database has failed over"
	perhapsSentPromoted = failedOver + ", and the former primary may have sent this since, also under a later key: ask the target whether it happened"

	// For statements that choose the sentence of a presumed send by the latest epoch.
	wasPromoted   = `(SELECT promoted FROM epochs ORDER BY id DESC LIMIT 1) = 1`
	gapSentence   = `(CASE WHEN ` + wasPromoted + ` THEN '` + perhapsSentPromoted + `' ELSE '` + PerhapsSent + `' END)`
	promotedCause = `CASE WHEN ` + wasPromoted + ` THEN '` + string(CausePerhapsSent) + `' ELSE '' END`
	promotedArgs  = `CASE WHEN ` + wasPromoted + ` THEN '{"` + ArgPromoted + `":"yes"}' ELSE '' END`
)

var failoverReplacer = strings.NewReplacer(
	PerhapsSent, perhapsSentPromoted,
	"this file was restored or copied", failedOver,
	"this file was restored", failedOver,
	"since the backup", "before the failover",
)

// RephrasedFor returns a reason that speaks of a restore, or its counterpart if the gap began with a failover.
func RephrasedFor(promoted bool, reason Reason) Reason {
	if !promoted {
		return reason
	}
	reason.Detail = failoverReplacer.Replace(reason.Detail)
	reason.Cause.Args = reason.Cause.Args.With(ArgPromoted, "yes")
	return reason
}
