package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Damage is a page that SQLite's own check refuses, or acknowledged rows that are missing. Once it is known, Accept
// refuses in every process, while accepted tickets are still carried out. A wrong index and an impossible row are not
// damage.

// Small reports whether CheckFile is quick enough for a start to wait for it.
func (d *DB) Small() bool {
	if d.OnServer() {
		return false
	}
	st, err := os.Stat(d.Path())
	return err == nil && st.Size() <= db.SmallFile
}

// CheckFile is Verify with consequences: it rebuilds wrong indexes, and marks the file as damaged or whole. Comparing
// every index with its table is slow, so it does that only after a finding, or if the file is suspected.
func (d *DB) CheckFile(ctx context.Context, suspected bool) (Verified, error) {
	v, err := d.Verify(ctx)
	if err == nil && v.Damage == "" && (suspected || v != Verified{}) { // a wrong index also makes rows seem lost
		var rebuilt int
		if rebuilt, err = d.rebuildIndexes(ctx); db.IsDamage(err) || db.AgainstRules(err) {
			v.Damage, err = err.Error(), nil
		} else if err == nil && rebuilt > 0 {
			v, err = d.Verify(ctx)
		}
		v.Damage, v.Rebuilt = cmp.Or(v.Damage, v.unclear), rebuilt
	}
	if err == nil {
		err = outbox.JudgeDamage(ctx, d.outboxDB, v.Damage, v.Lost)
	}
	if err == nil && !d.Options().MustExist {
		err = d.RestoreChecked()
	}
	return v, err
}

// AcceptLoss lets a file that lacks acknowledged rows take orders again, in a new epoch. It returns
// ErrDamaged for a file with broken pages.
func (d *DB) AcceptLoss(ctx context.Context, who string) error {
	v, err := d.CheckFile(ctx, false)
	if damage := d.Damage(); err != nil || damage == nil || v.Damage != "" {
		return cmp.Or(err, damage)
	}
	return outbox.AcceptLost(ctx, d.outboxDB, v.Lost, who)
}

// rebuildIndexes makes the indexes anew that disagree with their tables, and counts them. No page may be broken: REINDEX
// frees every page that the old index points to.
func (d *DB) rebuildIndexes(ctx context.Context) (int, error) {
	if d.OnServer() {
		return 0, nil
	}
	names, err := d.disagreeingIndexes(ctx)
	if err != nil {
		return 0, fmt.Errorf("compare the indexes with their tables: %w", err)
	}
	for i, name := range names {
		if err := outbox.Reindex(ctx, d.outboxDB, name); err != nil {
			return i, err
		}
	}
	return len(names), nil
}

const sqlIndexesOf = `SELECT name FROM sqlite_schema WHERE type = 'index' AND tbl_name = $1`

// fewFindings is safely below the 100 at which integrity_check stops.
const fewFindings = 50

// disagreeingIndexes names the indexes that integrity_check blames, and all those of a table whose check did not come to its end.
func (d *DB) disagreeingIndexes(ctx context.Context) (names []string, err error) {
	c, done, err := d.OwnReader(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, done()) }()
	tables, err := db.Texts(ctx, c, sqlTables)
	for _, table := range tables {
		var found db.Findings
		indexes, err := db.Texts(ctx, c, sqlIndexesOf, table)
		if err = cmp.Or(err, found.Check(ctx, c, `PRAGMA integrity_check(`+db.Quote(table)+`)`)); err != nil {
			return nil, err
		}
		blamed := strings.Fields(strings.Join(found.Indexes, " "))
		for _, index := range indexes {
			if slices.Contains(blamed, index) || len(found.Pages) > 0 || len(found.Indexes) > fewFindings {
				names = append(names, index)
			}
		}
	}
	return names, err
}

// PrepareToLeave makes the checks of a start, since their evidence lies beside the file and does not move. It returns
// ErrRefused for a shop that runs, is damaged or is another machine's. A copy begins its epoch, unless onlyCheck is set.
func (d *DB) PrepareToLeave(ctx context.Context, machine, who string, onlyCheck bool) (l outbox.Leaving, err error) {
	if err := d.View(ctx, func(tx *Tx) error { return outbox.CheckAtRest(tx.outboxTx) }); err != nil {
		return l, err
	}
	if _, err := d.CheckFile(ctx, false); err != nil {
		return l, err
	}
	if err := d.Damage(); err != nil {
		return l, db.Refuse("nothing was moved: %v", err)
	}
	err = d.Update(ctx, func(tx *Tx) (err error) {
		l, err = outbox.Leave(tx.outboxTx, machine, who, onlyCheck)
		return err
	})
	return l, err
}

const sqlStopIsChecked = `UPDATE unclean_stops SET checked_at = $2, report = $3, damage = $4, lost = $5, contradicts = $6 WHERE id = $1`

// StopChecked writes the result of examining an unclean stop. If it found a fault, the next start examines again.
func (tx *Tx) StopChecked(id int64, report string, v Verified) error {
	_, err := tx.sql.Exec(sqlStopIsChecked, id, tx.Now(), report, v.Damage, v.Lost, v.Contradicts)
	return err
}
