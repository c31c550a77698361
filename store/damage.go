package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"comanda/store/internal/engine"
)

// Damage is a page that SQLite's own check refuses, or acknowledged rows that are missing. Once it is known, Accept
// refuses in every process, while accepted tickets are still carried out. A wrong index and an impossible row are not
// damage.

// Small reports whether CheckFile is quick enough for a start to wait for it.
func (db *DB) Small() bool {
	if db.OnServer() {
		return false
	}
	st, err := os.Stat(db.Path())
	return err == nil && st.Size() <= engine.SmallFile
}

// CheckFile is Verify with consequences: it rebuilds wrong indexes, and marks the file as damaged or whole. Comparing
// every index with its table is slow, so it does that only after a finding, or if the file is suspected.
func (db *DB) CheckFile(ctx context.Context, suspected bool) (Verified, error) {
	v, err := db.Verify(ctx)
	if err == nil && v.Damage == "" && (suspected || v != Verified{}) { // a wrong index also makes rows seem lost
		var rebuilt int
		if rebuilt, err = db.rebuildIndexes(ctx); engine.IsDamage(err) || AgainstRules(err) {
			v.Damage, err = err.Error(), nil
		} else if err == nil && rebuilt > 0 {
			v, err = db.Verify(ctx)
		}
		v.Damage, v.Rebuilt = cmp.Or(v.Damage, v.unclear), rebuilt
	}
	if err == nil {
		err = db.judge(ctx, v)
	}
	if err == nil && !db.opt.MustExist {
		err = db.RestoreChecked()
	}
	return v, err
}

const (
	sqlLosses      = `SELECT missing, accepted FROM losses`
	sqlNoteMissing = `INSERT INTO losses (id, missing) VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET missing = max(losses.missing, $1)`
	sqlAcceptLoss  = `INSERT INTO losses (id, missing, accepted) VALUES (1, 0, $1) ON CONFLICT (id) DO UPDATE SET missing = 0, accepted = $1`
)

// judge marks the file as damaged or whole.
func (db *DB) judge(ctx context.Context, v Verified) error {
	if v.Damage != "" {
		db.MarkDamaged("the file is damaged (" + v.Damage + ") and takes no orders: " + WayOut)
		return nil
	}
	var missing, accepted int64
	err := db.View(ctx, func(tx *Tx) error {
		_, err := tx.find(sqlLosses, nil, &missing, &accepted)
		return err
	})
	if err != nil {
		return fmt.Errorf("read the known losses: %w", err)
	}
	if n := max(missing, db.missing(ctx, db.unheard()), v.Lost-accepted); n > 0 {
		db.markLoss(n)
		return nil
	}
	return db.MarkWhole()
}

func (db *DB) markLoss(n int64) {
	if db.OnServer() {
		db.MarkDamaged(fmt.Sprintf("the database is damaged and takes no orders: at least %d acknowledged changes are missing, so an order that is sent again "+
			"could be carried out twice. Restore it (see `comanda help postgres`), or ask the gateway and the warehouse what they did and run `comanda doctor --accept-loss`", n))
		return
	}
	db.MarkDamaged(fmt.Sprintf("the file is damaged and takes no orders: at least %d acknowledged changes are missing, so an order that is sent again "+
		"could be carried out twice. Stop comanda and put the right file back (see `comanda help file`), or ask the gateway and the warehouse what they did and run `comanda doctor --accept-loss`", n))
}

// AcceptLoss lets a file that lacks acknowledged rows take orders again, in a new epoch. It returns
// ErrDamaged for a file with broken pages.
func (db *DB) AcceptLoss(ctx context.Context, who string) error {
	v, err := db.CheckFile(ctx, false)
	if damage := db.Damage(); err != nil || damage == nil || v.Damage != "" {
		return cmp.Or(err, damage)
	}
	heard := db.testimonies()
	unheard := db.missing(ctx, heard)
	err = db.Update(ctx, func(tx *Tx) error {
		var missing, accepted int64
		if _, err := tx.find(sqlLosses, nil, &missing, &accepted); err != nil {
			return err
		}
		if _, err := tx.exec(sqlAcceptLoss, v.Lost); err != nil {
			return err
		}
		if err := tx.acceptFailover(who); err != nil {
			return err
		}
		if _, err := tx.beginEpoch(byLoss, 0, who); err != nil {
			return err
		}
		return tx.Log(who, "loss accepted", "", fmt.Sprintf("%d acknowledged changes are missing, %d orders are incomplete", max(missing, unheard), v.Lost))
	})
	if db.dismiss(heard, err == nil); err != nil {
		return fmt.Errorf("accept the loss: %w", err)
	}
	return db.MarkWhole()
}

// rebuildIndexes makes the indexes anew that disagree with their tables, and counts them. No page may be broken: REINDEX
// frees every page that the old index points to.
func (db *DB) rebuildIndexes(ctx context.Context) (int, error) {
	if db.OnServer() {
		return 0, nil
	}
	names, err := db.disagreeingIndexes(ctx)
	if err != nil {
		return 0, fmt.Errorf("compare the indexes with their tables: %w", err)
	}
	for i, name := range names {
		if err := db.reindex(ctx, name); err != nil {
			return i, err
		}
	}
	return len(names), nil
}

const sqlIndexesOf = `SELECT name FROM sqlite_schema WHERE type = 'index' AND tbl_name = $1`

// fewFindings is safely below the 100 at which integrity_check stops.
const fewFindings = 50

// disagreeingIndexes names the indexes that integrity_check blames, and all those of a table whose check did not come to its end.
func (db *DB) disagreeingIndexes(ctx context.Context) (names []string, err error) {
	c, done, err := db.OwnReader(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, done()) }()
	tables, err := engine.Texts(ctx, c, sqlTables)
	for _, table := range tables {
		var found engine.Findings
		indexes, err := engine.Texts(ctx, c, sqlIndexesOf, table)
		if err = cmp.Or(err, found.Check(ctx, c, `PRAGMA integrity_check(`+engine.Quote(table)+`)`)); err != nil {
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

// shareVerdict lets running servers know of damage that the doctor's checks point to, and reports known damage as one more
// check. It rebuilds nothing, so beside a wrong index it leaves the verdict on missing rows open.
func (db *DB) shareVerdict(ctx context.Context, checks []Check) []Check {
	wrong := func(name string) bool {
		return slices.ContainsFunc(checks, func(c Check) bool { return c.Level == LevelWrong && strings.HasPrefix(c.Name, name) })
	}
	if wrong("integrity") || wrong("invariant") || db.Damage() != nil {
		if v, err := db.Verify(ctx); err == nil && (v.Damage != "" || !wrong("integrity")) {
			_ = db.judge(ctx, v) // the checks have said what can't be read
		}
	}
	if err := db.Damage(); err != nil {
		checks = append(checks, Check{Name: "damage", Level: LevelWrong, Answer: "orders are refused", Detail: err.Error()})
	}
	return checks
}
