package shop

import (
	"errors"
	"fmt"

	"comanda/store/db"
	"comanda/store/outbox"
)

// ErrShopNamed says that keys have gone out under the shop's name. A backup and the file must make the same keys, so it stays.
var ErrShopNamed = errors.New("this file has sent keys under another name")

const (
	sqlAnySend = `SELECT 1 FROM attempts WHERE kind = 'send' AND NOT ` + outbox.IsPresumed + ` UNION ALL SELECT 1 FROM pruned_tickets
	UNION ALL SELECT 1 FROM pruned_keys AS p CROSS JOIN ledger AS l WHERE l.effect_key = p.effect_key AND l.how <> 'local' LIMIT 1`
	sqlNameShop = `INSERT INTO shop (id, name) VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET name = excluded.name`
)

// NameShop names a shop that has no name, or has sent nothing yet. Frozen letters keep their keys. The error wraps
// ErrShopNamed for any other.
func (tx *Tx) NameShop(name, who string) error {
	was, err := tx.Shop()
	if err != nil {
		return err
	}
	if was == name {
		return nil
	}
	sent, err := tx.sql.Find(sqlAnySend, nil, new(int64))
	if err != nil {
		return err
	}
	if sent && was != "" {
		return fmt.Errorf("%w, %s", ErrShopNamed, was)
	}
	arrival, cause, err := outbox.ArrivalOf(tx.outboxTx, "")
	if err != nil {
		return err
	}
	if arrival.Unconfirmed { // if it was restored, its epoch must begin under the old name
		return db.Refuse("the shop can't get a new name yet: %s", outbox.UnconfirmedCopy)
	}
	if cause != "" { // a copy that MoveIn has yet to see: its gap lies under the old name
		if _, err := outbox.BeginEpoch(tx.outboxTx, cause, 0, who); err != nil {
			return err
		}
	}
	if _, err := tx.sql.Exec(sqlNameShop, name); err != nil {
		return err
	}
	return outbox.LogAs(tx.outboxTx, who, outbox.LogShopNamed, "", name)
}
