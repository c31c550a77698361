package retain

import (
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// By deliveries_bodies.
const (
	sqlOldBodies = `SELECT id FROM deliveries WHERE source = $1 AND settled_at < $2 AND has_body = 1 AND settled_at IS NOT NULL AND state <> 'aside'
	ORDER BY settled_at LIMIT $3`
	sqlBodySize     = `SELECT coalesce(octet_length(body), 0) + coalesce(octet_length(answer), 0)` + shop.WholeDeliveries + `WHERE id = $1`
	sqlDropBody     = `DELETE FROM delivery_bodies WHERE delivery_id = $1`
	sqlDropName     = `DELETE FROM delivery_names WHERE delivery_id = $1`
	sqlNoteDropping = `UPDATE deliveries SET has_body = 0 WHERE id = $1`
)

// DropBodies forgets the bodies, headers, look-ups and buyers' names of a source's deliveries that were settled before a time in Unix
// milliseconds, and returns of how many. It stops at limit or at PageBytes, since orders wait while the bodies are
// overwritten. Those that were set aside are kept until a person has seen to them.
func (tx *Tx) DropBodies(source string, before int64, limit int) (dropped int, err error) {
	ids, err := db.Collect(tx.sql, sqlOldBodies, []any{source, before, limit}, db.ScanID)
	if err != nil || len(ids) == 0 {
		return 0, err
	}
	err = outbox.Overwriting(tx.outboxTx, func() error {
		for bytes := 0; dropped < len(ids) && bytes < shop.PageBytes; dropped++ {
			size, err := tx.dropBody(ids[dropped])
			if err != nil {
				return err
			}
			bytes += size
		}
		return nil
	})
	return dropped, err
}

// DropBody forgets the body of one settled delivery at once.
func (tx *Tx) DropBody(id int64) error {
	return outbox.Overwriting(tx.outboxTx, func() error {
		_, err := tx.dropBody(id)
		return err
	})
}

func (tx *Tx) dropBody(id int64) (size int, err error) {
	if _, err := tx.sql.Find(sqlBodySize, []any{id}, &size); err != nil {
		return 0, err
	}
	for _, text := range []string{sqlDropBody, sqlDropName, shop.SQLForgetAnswer, sqlNoteDropping} {
		if _, err := tx.sql.Exec(text, id); err != nil {
			return 0, err
		}
	}
	return size, nil
}
