package salvage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/repair/btree"
)

// mend runs before the triggers exist, and before the migrations of an older file.
func (c *copier) mend(ctx context.Context, plan *schemaPlan) error {
	steps := []struct {
		doing string
		do    func(context.Context) error
	}{
		{"record the migrations again", c.mendSteps},
		{"set the sequence", c.mendSequence},
		{"make the lost tickets again", c.rebuildTickets},
		{"make the lost customers again", c.rebuildCustomers},
		{"name the lost orders", c.nameLostOrders},
		{"look for lost lines of the operator log", c.noteLostLines},
		{"set the counters of ids", func(ctx context.Context) error { return c.mendCounters(ctx, plan) }},
		{"remove the rows that refer to lost ones", c.dropOrphans},
	}
	for _, step := range steps {
		if err := step.do(ctx); err != nil {
			return fmt.Errorf("%s: %w", step.doing, err)
		}
	}
	return nil
}

// lostTable returns a table that may have lost rows, and otherwise nil.
func (c *copier) lostTable(name string) *table {
	i := slices.IndexFunc(c.tables, func(t *table) bool { return t.name == name })
	if i < 0 || !c.Lost(name) {
		return nil
	}
	return c.tables[i]
}

// The earliest time tells the file's own backups from those of another file, so it stays if it can.
const sqlRecordStep = `INSERT OR IGNORE INTO schema_steps (version, name, checksum, applied_at)
	VALUES ($1, $2, $3, coalesce(nullif($4, 0), (SELECT min(applied_at) FROM schema_steps), $5))`

func (c *copier) mendSteps(ctx context.Context) error {
	for _, step := range c.steps {
		n, err := c.exec(ctx, sqlRecordStep, step.Version, step.Name, step.Checksum, c.request.MadeAt, c.opt.Now().UnixMilli())
		if err != nil {
			return err
		}
		if n > 0 {
			c.Of("schema_steps").Rebuilt += n
		}
	}
	return nil
}

const (
	sqlReached     = `SELECT coalesce((SELECT value FROM sequence), $1)`
	sqlSetSequence = `INSERT INTO sequence (id, value) VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET value = max(value, $1)`
)

// mendSequence sees that no number is given out twice, not even one of a lost commit.
func (c *copier) mendSequence(ctx context.Context) error {
	var reached int64
	if err := c.to.QueryRowContext(ctx, sqlReached, c.lastSeq).Scan(&reached); err != nil {
		return err
	}
	if reached < c.request.Acknowledged {
		c.NewestLost = true
	}
	c.lastSeq = max(c.lastSeq, reached, c.request.Acknowledged)
	_, err := c.exec(ctx, sqlSetSequence, c.lastSeq)
	return err
}

const (
	countersTable   = "sqlite_sequence"
	sqlAddCounter   = `INSERT INTO sqlite_sequence (name, seq) SELECT $1, 0 WHERE NOT EXISTS (SELECT 1 FROM sqlite_sequence WHERE name = $1)`
	sqlRaiseCounter = `UPDATE sqlite_sequence SET seq = max(seq, $2) WHERE name = $1`
)

// mendCounters keeps AUTOINCREMENT from reusing the id of a row that is lost or pruned.
func (c *copier) mendCounters(ctx context.Context, plan *schemaPlan) error {
	raise := func(name string, to int64) error {
		if _, err := c.exec(ctx, sqlAddCounter, name); err != nil {
			return err
		}
		_, err := c.exec(ctx, sqlRaiseCounter, name, to)
		return err
	}
	root := plan.found["table "+countersTable].root
	isMalformed := false
	damage, err := c.from.Walk(ctx, root, true, func(row btree.Row) error {
		values, ok := row.Values()
		if !ok || len(values) != 2 {
			isMalformed = true
			return nil
		}
		name, _ := values[0].(string)
		last, _ := values[1].(int64)
		return raise(name, last)
	})
	if err != nil {
		return err
	}
	if damage.Pages == 0 && !isMalformed {
		return nil
	}
	if root != 0 {
		c.BrokenPages += damage.Pages
	}
	applicationCounts := slices.ContainsFunc(plan.application, func(o object) bool { return strings.Contains(strings.ToUpper(o.sql), "AUTOINCREMENT") })
	c.Losses[countersTable] = &Loss{IsOwn: !applicationCounts}
	// The ids of pruned tickets are still named elsewhere. Each ticket has taken a sequence number, so none had a higher id.
	return raise("outbox", c.lastSeq)
}

// The strictest mode stands for the lost one, and the folded name for the real one.
const sqlAddCustomer = `INSERT OR IGNORE INTO customers (customer_id, name, id_fold, name_fold, mode) VALUES ($1, $2, $3, $2, 'account')`

// rebuildCustomers keeps debtors in the lists, and their limits in force.
func (c *copier) rebuildCustomers(ctx context.Context) error {
	t := c.lostTable("customers")
	if t == nil {
		return nil
	}
	withIDs := slices.DeleteFunc(slices.Clone(t.indexes), func(x *index) bool { return x.root == 0 || x.position("id_fold") < 0 })
	slices.SortFunc(withIDs, func(a, b *index) int { return cmp.Compare(len(b.columns), len(a.columns)) }) // the one with the names first
	for _, x := range withIDs {
		err := c.eachLost(ctx, t, x, func(e entry) error {
			id, isID := e["customer_id"].(string)
			idFold, isFold := e["id_fold"].(string)
			nameFold, _ := e["name_fold"].(string)
			if !isID || !isFold {
				return nil
			}
			n, err := c.exec(ctx, sqlAddCustomer, id, nameFold, idFold)
			c.Of(t.name).Rebuilt += n
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// nameLostOrders keeps every id, unlike Loss.Names, since each of them holds a refund back.
func (c *copier) nameLostOrders(ctx context.Context) error {
	t := c.lostTable("orders")
	if t == nil {
		return nil
	}
	for _, x := range t.indexes {
		err := c.eachLost(ctx, t, x, func(e entry) error {
			id, isID := e["order_id"].(string)
			if isID {
				c.LostOrders = append(c.LostOrders, id)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) noteLostLines(ctx context.Context) error {
	t := c.lostTable("operator_log")
	if t == nil {
		return nil
	}
	i := slices.IndexFunc(t.indexes, func(x *index) bool { return x.isIntact && !x.partial && x.position("subject") >= 0 })
	if i < 0 {
		c.SetUpMayBeLost = true
		c.UnnamedMayBeLost = true
		return nil
	}
	return c.eachLost(ctx, t, t.indexes[i], func(e entry) error {
		subject, _ := e["subject"].(string)
		c.SetUpMayBeLost = c.SetUpMayBeLost || subject == "set-up"
		c.UnnamedMayBeLost = c.UnnamedMayBeLost || subject == outbox.UnnamedSubject
		return nil
	})
}

const sqlForeignKeys = `SELECT "table", "from", "to" FROM pragma_foreign_key_list($1)`

// dropOrphans removes the rows of comanda's tables whose parent is lost. An application's foreign keys are its own care.
func (c *copier) dropOrphans(ctx context.Context) error {
	type foreignKey struct{ child, parent, from, to string }
	var keys []foreignKey
	for _, t := range c.tables {
		if !t.isOwn {
			continue
		}
		key := foreignKey{child: t.name}
		err := each(ctx, c.to, sqlForeignKeys, []any{t.name}, []any{&key.parent, &key.from, &key.to}, func() { keys = append(keys, key) })
		if err != nil {
			return err
		}
	}
	for again := true; again; { // a dropped row may be a parent too
		again = false
		for _, key := range keys {
			if c.Losses[key.parent] == nil {
				continue
			}
			child := db.Quote(key.child)
			from := db.Quote(key.from)
			change := `DELETE FROM ` + child
			if key.parent == "deliveries" && (key.child == "sales" || key.child == "deliveries") { // they stand without their message
				change = `UPDATE ` + child + ` SET ` + from + ` = NULL`
			}
			n, err := c.exec(ctx, change+` WHERE `+from+` IS NOT NULL AND NOT EXISTS (SELECT 1 FROM `+db.Quote(key.parent)+
				` AS parent WHERE parent.`+db.Quote(key.to)+` = `+child+`.`+from+`)`)
			if err != nil {
				return err
			}
			if n > 0 {
				c.Of(key.child).Dropped += n
				again = true
			}
		}
	}
	return nil
}
