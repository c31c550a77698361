package shop

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
)

// OfOrder is a row with the id of its order.
type OfOrder[T any] struct {
	OrderID string
	Row     T
}

// unwritten are rows of the book that are still to be stored.
type unwritten struct {
	returns   []OfOrder[book.Return]
	movements []book.Movement
}

func (tx *Tx) write(u unwritten) error {
	if err := tx.insertReturns(u.returns...); err != nil {
		return err
	}
	return tx.insertMovements(u.movements...)
}

const insertForm = `INSERT INTO %s (%s) SELECT %s` + db.InRows

// insertOfRows is a statement for insertRows, so that many rows cost one statement. numbers are those of the columns that are no texts.
func insertOfRows(table, columns string, numbers ...string) string {
	fields := strings.Split(columns, ", ")
	for i, name := range fields {
		fields[i] = `value ->> ` + strconv.Itoa(i)
		if slices.Contains(numbers, name) {
			fields[i] = `CAST(` + fields[i] + ` AS BIGINT)`
		}
	}
	return fmt.Sprintf(insertForm, table, columns, strings.Join(fields, ", "))
}

func (tx *Tx) insertRows(text string, rows [][]string) error {
	if len(rows) == 0 {
		return nil
	}
	if tx.db.OnServer() {
		return tx.sql.ExecRows(text, rows)
	}
	// ExecRows would replace NUL, which a file can store. A changed id would not be recognised in the next report.
	list, _ := json.Marshal(rows) // texts always can be
	return tx.sql.Do(text, string(list))
}

func bit(b bool) string {
	if b {
		return "1"
	}
	return "0"
}

// jsonOr is a list as JSON, or another text if it is empty.
func jsonOr[T any](list []T, empty string) string {
	if len(list) == 0 {
		return empty
	}
	text, _ := json.Marshal(list) // texts and amounts always can be
	return string(text)
}

var (
	// SQLInsertReturns adds the returns of a JSON array.
	SQLInsertReturns = insertOfRows("returns", `order_id, effect_key, return_id, cause, completes, amount, to_account, line_items, restock, state, created_at, seq`,
		"restock", "created_at", "seq") + ` ON CONFLICT DO NOTHING`
	// SQLInsertMovements adds the movements of a JSON array.
	SQLInsertMovements = insertOfRows("movements", movementColumns, "seq", "sent_seq", "keyless", "carried", "at", "known_at",
		"sent_at", "clock_doubted", "original")
)

func (tx *Tx) insertReturns(all ...OfOrder[book.Return]) error {
	var rows [][]string
	for _, one := range all {
		r := one.Row
		rows = append(rows, []string{one.OrderID, r.Key, r.ID, string(r.Cause), r.Completes, r.Amount.String(), r.ToAccount.Like(r.Amount).String(), jsonOr(partLines(r.Lines), "[]"),
			bit(r.Restock), string(r.Promise), Digits(r.At), Digits(r.Seq)})
	}
	return tx.insertRows(SQLInsertReturns, rows)
}

// insertMovements gives movements their sequence numbers, and the present time unless they have been known for longer.
func (tx *Tx) insertMovements(all ...book.Movement) error {
	if len(all) == 0 {
		return nil
	}
	first, err := tx.sql.Seqs(int64(len(all)))
	if err != nil {
		return err
	}
	all = slices.Clone(all)
	for i := range all {
		all[i].Seq = first + int64(i)
		if all[i].Kind != book.Payment && all[i].Way != book.Simulated {
			all[i].Known = tx.uptime()
		}
	}
	return tx.storeMovements(all)
}

// storeMovements writes movements that have their sequence numbers.
func (tx *Tx) storeMovements(all []book.Movement) error {
	clear(tx.preloading().books) // a movement is in the book of every order with its payment
	var rows [][]string
	for _, m := range all {
		rows = append(rows, []string{Digits(m.Seq), m.OrderID, m.Payment, string(m.Kind), string(m.Teller), m.Source, string(m.Way), string(m.State), m.Amount, m.Currency,
			m.Key, m.GatewayID, m.OwnID, m.Pays, jsonOr(m.Lines, ""), Digits(m.SentSeq), bit(m.Keyless), bit(m.Carried), Digits(m.At), Digits(cmp.Or(m.KnownAt, tx.Now())),
			Digits(m.SentAt), bit(m.ClockDoubted), bit(m.Original), formatUptime(m.Known), formatUptime(m.Sent), jsonOr(m.LineAmounts, "")})
	}
	return tx.insertRows(SQLInsertMovements, rows)
}

const sqlInsertRemark = `INSERT INTO remarks (` + remarkColumns + `) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, CASE WHEN $10 THEN 1 ELSE 0 END, $11)`

// Remark adds a remark to an order's book. Without a time of its own it gets the present one.
func (tx *Tx) Remark(orderID string, r book.Remark) (err error) {
	if r.Seq, err = tx.sql.Seq(); err != nil {
		return err
	}
	tx.touch(orderID)
	return tx.storeRemark(orderID, r)
}

// storeRemark writes a remark that has its sequence number.
func (tx *Tx) storeRemark(orderID string, r book.Remark) error {
	_, err := tx.sql.Exec(sqlInsertRemark, r.Seq, orderID, string(r.Says), r.Return, r.Refund, r.With, r.Word, jsonOr(r.Names, ""), r.Amount.String(), r.Carried, cmp.Or(r.At, tx.Now()))
	return err
}

const sqlSetPromise = `UPDATE returns SET state = $3, awaits_stock = CASE WHEN $3 = 'undone' THEN 0 ELSE awaits_stock END WHERE order_id = $1 AND effect_key = $2`

// setPromise changes the state of a stored return.
func (tx *Tx) setPromise(orderID, key string, p book.Promise) error {
	tx.touch(orderID)
	_, err := tx.sql.Exec(sqlSetPromise, orderID, key, string(p))
	return err
}

// OpenBook is ReadBook for a change: every row of the statement is stored, so that remarks can name it.
func OpenBook(tx *Tx, orderID string) (*OrderBook, error) {
	b, err := ReadBook(tx, orderID)
	if err != nil {
		return nil, err
	}
	if len(b.unwritten.returns)+len(b.unwritten.movements) == 0 {
		return b, nil
	}
	if err := tx.write(b.unwritten); err != nil {
		return nil, err
	}
	return ReadBook(tx, orderID)
}

func depositOf(orderID, amount string) book.Movement {
	return book.Movement{OrderID: orderID, Kind: book.Payment, Teller: book.Shop, State: book.Done, Amount: amount, OwnID: book.DepositID}
}

// bookDecision writes the rows that a decision brings to the book. A plain order brings none.
func (tx *Tx) bookDecision(d Decision) error {
	o := *d.Order
	var rows []book.Movement
	if o.Unpaid && SignOf(o.Deposit) > 0 {
		rows = append(rows, depositOf(o.OrderID, o.Deposit))
	}
	payment, err := tx.paymentCalled(d.Payment)
	if err != nil {
		return err
	}
	if d.Payment != "" {
		rows = append(rows, book.Movement{OrderID: o.OrderID, Payment: payment, Kind: book.Payment, Teller: book.Shop, State: book.Done, Amount: cmp.Or(o.Deposit, o.Amount), Currency: o.Currency})
	}
	if err := tx.insertMovements(rows...); err != nil {
		return err
	}
	for _, r := range d.Remarks {
		if err := tx.Remark(o.OrderID, r); err != nil {
			return err
		}
	}
	if d.Payment == "" {
		return nil
	}
	return tx.adoptMovements(payment)
}
