package centre

import (
	"cmp"
	"errors"

	"comanda/store/db"
	"comanda/store/shop"
)

// Box is a comanda that may report to this one.
type Box struct {
	Name    string `json:"name"`
	Revoked bool   `json:"revoked"`
	HeardAt *int64 `json:"heard_at"` // by the centre's clock; nil for never
	Silent  bool   `json:"silent"`   // it has a token, and was not heard within an hour
	Unsent  int64  `json:"unsent"`   // orders that it had yet to report then

	shop string
	last ReportAnswer
}

const (
	// SilentMS is how long a box may make no report before that is worth a warning.
	SilentMS = 60 * shop.MinuteMS

	boxColumns = `name, secret IS NULL, heard_at, unsent, shop, last_report, last_key, last_answer`
	// SQLBoxes lists the boxes of a centre by name.
	SQLBoxes      = `SELECT ` + boxColumns + ` FROM boxes ORDER BY name`
	sqlBoxByToken = `SELECT ` + boxColumns + ` FROM boxes WHERE secret = $1`
)

func (tx *Tx) scanBox(scan func(...any) error, b *Box) error {
	err := scan(&b.Name, &b.Revoked, &b.HeardAt, &b.Unsent, &b.shop, &b.last.Last, &b.last.Key, &b.last.Outcome)
	b.last.Box, b.Silent = b.Name, !b.Revoked && (b.HeardAt == nil || tx.Now()-*b.HeardAt > SilentMS)
	return err
}

// Boxes lists the boxes by name.
func (tx *Tx) Boxes() ([]Box, error) { return db.Collect(tx.sql, SQLBoxes, nil, tx.scanBox) }

// The refusals of a centre.
var (
	ErrNoBox     = errors.New("this is no token of a box: `comanda centre add NAME` at the centre makes one")
	ErrOtherFile = errors.New("another box has used this token: at the centre, give this one its own with `comanda centre add NAME`")
)

// BoxOf finds a box by the SHA-256 of its token, or returns ErrNoBox.
func (tx *Tx) BoxOf(secret [32]byte) (Box, error) {
	b, found, err := db.First(tx.sql, sqlBoxByToken, []any{secret[:]}, tx.scanBox)
	if err == nil && !found {
		err = ErrNoBox
	}
	return b, err
}

const (
	sqlAddBox    = `INSERT INTO boxes (name, secret) VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET secret = $2, shop = '' WHERE boxes.secret IS NULL`
	sqlRevokeBox = `UPDATE boxes SET secret = NULL WHERE name = $1`
)

// By the orders' key; ';' follows ':'.
const sqlOrderLikeBox = `SELECT order_id FROM orders WHERE order_id >= $1 || ':' AND order_id < $1 || ';' LIMIT 1`

// AddBox gives a new or revoked box a token. False means that it has one. It returns ErrRefused for a name with which
// this comanda's own order ids begin.
func (tx *Tx) AddBox(name string, secret [32]byte, who string) (bool, error) {
	var own string
	if found, err := tx.sql.Find(sqlOrderLikeBox, []any{name}, &own); found || err != nil {
		return false, cmp.Or(err, db.Refuse("this comanda has an order %q, and would refuse further ids that begin so: give the box another name", own))
	}
	if n, err := tx.sql.Exec(sqlAddBox, name, secret[:]); err != nil || n == 0 {
		return false, err
	}
	return true, tx.Log(who, "token added", "box "+name, "")
}

// RevokeBox ends a box's token and keeps its orders. False means that there is no such box.
func (tx *Tx) RevokeBox(name, who string) (bool, error) {
	if n, err := tx.sql.Exec(sqlRevokeBox, name); err != nil || n == 0 {
		return false, err
	}
	return true, tx.Log(who, "token revoked", "box "+name, "")
}
