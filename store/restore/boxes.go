package restore

import (
	"errors"

	"comanda/store/centre"
	"comanda/store/db"
)

// A centre's boxes are kept like tokens. Each is known by the hash of its token, which is "" once it is revoked.

const sqlBoxTokens = `SELECT name, secret FROM boxes`

func (k *keyring) readBoxes(each eachRow) error {
	k.boxes.rows = map[string]string{}
	err := each(sqlBoxTokens, func(scan func(...any) error) error {
		var name string
		var secret []byte
		if err := scan(&name, &secret); err != nil {
			return err
		}
		if len(secret) != 0 && len(secret) != len(token{}.secret) {
			return errSpoiltRow
		}
		k.boxes.rows[name] = string(secret)
		return nil
	})
	k.boxes.whole = err == nil
	return err
}

func (k *accessKeeper) keepBoxes() error {
	boxes := centre.In(k.tx.outboxTx)
	before := k.backup.boxes.rows
	after, _ := merge(k, "box", k.backup.boxes, k.replaced.boxes)
	for _, name := range namesOf(before, after) {
		if before[name] == after[name] {
			continue
		}
		k.kept.Changes++
		if _, err := boxes.RevokeBox(name, k.who); err != nil {
			return err
		}
		if after[name] == "" {
			continue
		}
		_, err := boxes.AddBox(name, [32]byte([]byte(after[name])), k.who)
		if err != nil && !errors.Is(err, db.ErrRefused) { // an order of the backup has taken the name, so the box stays out
			return err
		}
	}
	return nil
}
