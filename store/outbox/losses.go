package outbox

import (
	"context"
	"fmt"

	"comanda/store/db"
)

const (
	// SQLLosses reads how many acknowledged changes are missing, and how many lost rows an operator has accepted.
	SQLLosses      = `SELECT missing, accepted FROM losses`
	sqlNoteMissing = `INSERT INTO losses (id, missing) VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET missing = max(losses.missing, $1)`
	sqlAcceptLoss  = `INSERT INTO losses (id, missing, accepted) VALUES (1, 0, $1) ON CONFLICT (id) DO UPDATE SET missing = 0, accepted = $1`
)

// JudgeDamage marks the file as damaged or whole, after a check that has found these broken pages and so many lost rows.
func JudgeDamage(ctx context.Context, database *DB, pages string, lost int64) error {
	if pages != "" {
		database.MarkDamaged("the file is damaged (" + pages + ") and takes no orders: " + db.WayOut)
		database.noteVerdict(BrokenPages)
		return nil
	}
	var missing, accepted int64
	err := database.View(ctx, func(tx *Tx) error {
		_, err := tx.sql.Find(SQLLosses, nil, &missing, &accepted)
		return err
	})
	if err != nil {
		return fmt.Errorf("read the known losses: %w", err)
	}
	unnoted := MissingCommits(ctx, database, Unheard(database))
	if n := max(missing, unnoted, lost-accepted); n > 0 {
		database.markLoss(n)
		database.noteVerdict(MissingChanges)
		return nil
	}
	return database.MarkWhole()
}

func (d *DB) markLoss(n int64) {
	if d.OnServer() {
		d.MarkDamaged(fmt.Sprintf("the database is damaged and takes no orders: at least %d acknowledged changes are missing, so an order that is sent again "+
			"could be carried out twice. Restore it (see `comanda help postgres`), or ask the gateway and the warehouse what they did and run `comanda doctor --accept-loss`", n))
		return
	}
	d.MarkDamaged(fmt.Sprintf("the file is damaged and takes no orders: at least %d acknowledged changes are missing, so an order that is sent again "+
		"could be carried out twice. Stop comanda and put the right file back or run `comanda repair` (see `comanda help file`), or ask the gateway and the warehouse what they did and run `comanda doctor --accept-loss`", n))
}

// AcceptLost notes that an operator has accepted the missing commits and so many lost rows, begins an epoch, and marks the
// file as whole.
func AcceptLost(ctx context.Context, db *DB, lost int64, who string) error {
	heard := db.testimonies()
	unheard := MissingCommits(ctx, db, heard)
	err := db.Update(ctx, func(tx *Tx) error {
		var missing, accepted int64
		if _, err := tx.sql.Find(SQLLosses, nil, &missing, &accepted); err != nil {
			return err
		}
		if _, err := tx.sql.Exec(sqlAcceptLoss, lost); err != nil {
			return err
		}
		// A failover has begun its own epoch, and has lost only the newest commits. Other losses may be of any age.
		ofFailover := FailedOver(db) && missing == 0 && lost <= accepted
		if err := AcceptFailover(tx, who); err != nil {
			return err
		}
		if _, err := tx.beginEpoch(epochStart{cause: ByLoss, who: who, continues: ofFailover, unbounded: !ofFailover}); err != nil {
			return err
		}
		changes := max(missing, unheard)
		detail := fmt.Sprintf("%d acknowledged changes are missing, %d orders are incomplete", changes, lost)
		return LogSaying(tx, who, "loss accepted", "", detail, Says("changes_missing", "changes", fmt.Sprint(changes), "orders", fmt.Sprint(lost)))
	})
	db.dismiss(heard, err == nil)
	if err != nil {
		return fmt.Errorf("accept the loss: %w", err)
	}
	return db.MarkWhole()
}
