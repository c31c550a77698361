package store

import (
	"cmp"
	"errors"
	"strings"

	"comanda/store/internal/engine"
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
	silentMS = 60 * minuteMS

	boxColumns    = `name, secret IS NULL, heard_at, unsent, shop, last_report, last_key, last_answer`
	sqlBoxes      = `SELECT ` + boxColumns + ` FROM boxes ORDER BY name`
	sqlBoxByToken = `SELECT ` + boxColumns + ` FROM boxes WHERE secret = $1`
)

func (tx *Tx) scanBox(scan func(...any) error, b *Box) error {
	err := scan(&b.Name, &b.Revoked, &b.HeardAt, &b.Unsent, &b.shop, &b.last.Last, &b.last.Key, &b.last.Outcome)
	b.last.Box, b.Silent = b.Name, !b.Revoked && (b.HeardAt == nil || tx.now-*b.HeardAt > silentMS)
	return err
}

// Boxes lists the boxes by name.
func (tx *Tx) Boxes() ([]Box, error) { return collect(tx, sqlBoxes, nil, tx.scanBox) }

// The refusals of a centre.
var (
	ErrNoBox     = errors.New("this is no token of a box: `comanda centre add NAME` at the centre makes one")
	ErrOtherFile = errors.New("another box has used this token: at the centre, give this one its own with `comanda centre add NAME`")
	ErrForwarded = errors.New("this id begins with the name of a box, and a centre only records such orders: act at that box")
	ErrReport    = errors.New("comanda makes the tickets for its centre itself: `comanda centre resend` reports all orders again")
)

// BoxOf finds a box by the SHA-256 of its token, or returns ErrNoBox.
func (tx *Tx) BoxOf(secret [32]byte) (Box, error) {
	b, found, err := first(tx, sqlBoxByToken, []any{secret[:]}, tx.scanBox)
	if err == nil && !found {
		err = ErrNoBox
	}
	return b, err
}

const (
	sqlAddBox    = `INSERT INTO boxes (name, secret) VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET secret = $2, shop = '' WHERE boxes.secret IS NULL`
	sqlRevokeBox = `UPDATE boxes SET secret = NULL WHERE name = $1`
	sqlIsBox     = `SELECT 1 FROM boxes WHERE name = $1`
)

// By the orders' key; ';' follows ':'.
const sqlOrderLikeBox = `SELECT order_id FROM orders WHERE order_id >= $1 || ':' AND order_id < $1 || ';' LIMIT 1`

// AddBox gives a new or revoked box a token. False means that it has one. It returns ErrRefused for a name with which
// this comanda's own order ids begin.
func (tx *Tx) AddBox(name string, secret [32]byte, who string) (bool, error) {
	var own string
	if found, err := tx.find(sqlOrderLikeBox, []any{name}, &own); found || err != nil {
		return false, cmp.Or(err, engine.Refuse("this comanda has an order %q, and would refuse further ids that begin so: give the box another name", own))
	}
	if n, err := tx.exec(sqlAddBox, name, secret[:]); err != nil || n == 0 {
		return false, err
	}
	return true, tx.Log(who, "token added", "box "+name, "")
}

// RevokeBox ends a box's token and keeps its orders. False means that there is no such box.
func (tx *Tx) RevokeBox(name, who string) (bool, error) {
	if n, err := tx.exec(sqlRevokeBox, name); err != nil || n == 0 {
		return false, err
	}
	return true, tx.Log(who, "token revoked", "box "+name, "")
}

// refuseForwarded returns ErrForwarded for an id that belongs to a box. An id without a colon costs no look-up.
func (tx *Tx) refuseForwarded(orderID string) error {
	name, _, has := strings.Cut(orderID, ":")
	if !has {
		return nil
	}
	if found, err := tx.find(sqlIsBox, []any{name}, new(int64)); !found {
		return err
	}
	return ErrForwarded
}
