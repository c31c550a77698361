package shop

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
)

// The kinds of an Entry.
const (
	EntryOrder   = "order"   // an unpaid order's share of the limit
	EntryReturn  = "return"  // a share, or a part of it, came back
	EntryPayment = "payment" // the customer paid
	EntryCharge  = "charge"  // a debt without an order, or a payment that is taken back

	EntryCorrection = "correction" // the owner has raised or lowered a mistyped charge; it is no payment
)

// Entry is one change of a customer's balance. Only Forget edits entries, and pruning keeps them.
type Entry struct {
	Seq        int64  `json:"seq"`
	Key        string `json:"key"`
	CustomerID string `json:"customer_id"`
	Currency   string `json:"currency"`
	Kind       string `json:"kind"`
	OrderID    string `json:"order_id"`
	Amount     string `json:"amount"`  // exact decimal text; negative for a return or a payment
	Balance    string `json:"balance"` // after this entry
	Note       string `json:"note"`
	Who        string `json:"who"`
	At         int64  `json:"at"`
	TakesBack  string `json:"takes_back,omitempty"` // of a charge: the id of the payment that it takes back

	Corrects  int64  `json:"corrects,omitempty"`  // of a correction: the Seq of its charge
	Corrected string `json:"corrected,omitempty"` // of a charge that was corrected: its right amount; only Entries and AccountEntry set it
}

// NotedID is the id under which a person noted the entry, or the payment that it takes back; "" for any other entry.
func (e Entry) NotedID() string {
	if id, noted := strings.CutPrefix(e.Key, e.Kind+":"); noted && (e.Kind == EntryPayment || e.Kind == EntryCharge) {
		return id
	}
	return e.TakesBack
}

// Reference is the id under which a person noted the entry, or else its order or the number of its correction.
func (e Entry) Reference() string {
	_, correction := parseCorrectionKey(e.Key)
	return cmp.Or(e.NotedID(), e.OrderID, correction, e.Key)
}

const entryColumns = `seq, entry_key, customer_id, currency, kind, order_id, amount, balance, note, who, at`

// EntryColumns are those that ScanEntry reads.
const EntryColumns = entryColumns

// ScanEntry reads a row of EntryColumns.
func ScanEntry(scan func(...any) error, e *Entry) error { return scanEntry(scan, e) }

func scanEntry(scan func(...any) error, e *Entry) error {
	err := scan(&e.Seq, &e.Key, &e.CustomerID, &e.Currency, &e.Kind, &e.OrderID, &e.Amount, &e.Balance, &e.Note, &e.Who, &e.At)
	if id, takesBack := strings.CutPrefix(e.Key, takenBack); takesBack {
		e.TakesBack = id
	}
	e.Corrects, _ = parseCorrectionKey(e.Key)
	return err
}

// AddSigned adds signed decimal texts exactly. The sum has as many decimals as the finest of them.
func AddSigned(amounts ...string) (string, error) {
	var sum money.Amount
	for _, text := range amounts {
		amount, err := money.Parse(text)
		if err != nil {
			return "", fmt.Errorf("the credit book has %q in place of an amount: run `comanda doctor`", text)
		}
		sum = sum.Add(amount)
	}
	return sum.String(), nil
}

// Negated turns the sign of a decimal text.
func Negated(amount string) string { return strings.TrimPrefix("-"+amount, "--") }

// SignOf is -1, 0 or 1 for a decimal text.
func SignOf(amount string) int {
	switch {
	case strings.Trim(amount, "-0.") == "":
		return 0
	case amount[0] == '-':
		return -1
	}
	return 1
}

const sqlUsesCurrency = `SELECT 1 FROM credit_limits WHERE customer_id = $1 AND currency = $2
	UNION ALL SELECT 1 FROM credit_entries WHERE customer_id = $1 AND currency = $2 LIMIT 1`

// UsesCurrency reports whether a customer has a limit or a history in a currency.
func (tx *Tx) UsesCurrency(customerID, currency string) (bool, error) {
	return tx.sql.Find(sqlUsesCurrency, []any{customerID, currency}, new(int64))
}

const sqlBalance = `SELECT balance FROM credit_balances WHERE customer_id = $1 AND currency = $2`

// Balance is a customer's debt in a currency.
func (tx *Tx) Balance(customerID, currency string) (string, error) {
	tx.sql.Uses("account " + customerID)
	balance := "0"
	_, err := tx.sql.Find(sqlBalance, []any{customerID, currency}, &balance)
	return balance, err
}

// By credit_entries_customer.
const sqlBalanceBefore = `SELECT balance FROM credit_entries WHERE customer_id = $1 AND currency = $2 AND seq < $3 ORDER BY seq DESC LIMIT 1`

// BalanceBefore is Balance as it stood before a sequence number.
func (tx *Tx) BalanceBefore(customerID, currency string, seq int64) (string, error) {
	balance := "0"
	_, err := tx.sql.Find(sqlBalanceBefore, []any{customerID, currency, seq}, &balance)
	return balance, err
}

const (
	sqlInsertEntry = `INSERT INTO credit_entries (` + entryColumns + `) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)`
	sqlSetBalance  = `INSERT INTO credit_balances (customer_id, currency, balance) VALUES ($1, $2, $3)
	ON CONFLICT (customer_id, currency) DO UPDATE SET balance = excluded.balance`
	sqlClearBalance = `DELETE FROM credit_balances WHERE customer_id = $1 AND currency = $2`
)

// addEntry is the only writer of balances. It fills in e's balance, time and sequence number.
func (tx *Tx) addEntry(e *Entry) error {
	before, err := tx.Balance(e.CustomerID, e.Currency)
	if err != nil {
		return err
	}
	if e.Balance, err = AddSigned(before, e.Amount); err != nil {
		return err
	}
	if e.Seq, err = tx.sql.Seq(); err != nil {
		return err
	}
	e.At = tx.Now()
	if _, err := tx.sql.Exec(sqlInsertEntry, e.Seq, e.Key, e.CustomerID, e.Currency, e.Kind, e.OrderID, e.Amount, e.Balance, e.Note, e.Who, e.At); err != nil {
		return err
	}
	if err := tx.closeDifferenceOf(e.CustomerID, outbox.OfMovement, EntryItem+e.Key); err != nil {
		return err
	}
	if SignOf(e.Balance) == 0 {
		return tx.sql.Do(sqlClearBalance, e.CustomerID, e.Currency)
	}
	if _, err := tx.sql.Exec(sqlSetBalance, e.CustomerID, e.Currency, e.Balance); err != nil {
		return err
	}
	if SignOf(before) != 0 {
		return nil
	}
	return tx.addCustomer(e.CustomerID, "") // a debtor without a limit is listed too
}

// ErrEntryReused is wrapped by NoteEntry when an id comes again with another customer, sum or order.
var ErrEntryReused = errors.New("this id was used before")

const sqlEntryByKey = `SELECT ` + entryColumns + ` FROM credit_entries WHERE entry_key IN ($1, $2)`

// NotedEntry returns the payment or charge with a person's id.
func (tx *Tx) NotedEntry(kind, id string) (Entry, bool, error) { return tx.entryByKey(kind + ":" + id) }

func (tx *Tx) entryByKey(key string) (Entry, bool, error) {
	return db.First(tx.sql, sqlEntryByKey, []any{key, ForgottenKey(key)}, scanEntry)
}

// NoteEntry writes a person's payment or charge once for its id, and returns the entry that stands. e.Amount is positive
// and has the currency's decimals. A payment may name its order in e.OrderID, see CheckOwed.
func (tx *Tx) NoteEntry(id string, e Entry) (_ Entry, added bool, err error) {
	sum := e.Amount + " " + e.Currency
	e.Key = e.Kind + ":" + id
	if e.Kind == EntryPayment {
		e.Amount = Negated(e.Amount)
	}
	old, found, err := tx.NotedEntry(e.Kind, id)
	if err != nil {
		return Entry{}, false, err
	}
	if found {
		return old, false, checkRepeat(old, e)
	}
	if e.OrderID != "" {
		if err := tx.CheckOwed(e.CustomerID, e.OrderID, Negated(e.Amount), e.Currency); err != nil {
			return Entry{}, false, err
		}
	}
	if err := tx.addEntry(&e); err != nil {
		return e, false, err
	}
	if e.Kind == EntryPayment {
		if err := tx.countPayment(id, e.At, Negated(e.Amount), e.Currency, 1); err != nil {
			return e, false, err
		}
		if err := tx.bookPayment(e, book.Done); err != nil {
			return e, false, err
		}
	}
	return e, true, tx.Log(e.Who, "credit "+e.Kind, "entry "+Digits(e.Seq), sum) // nothing personal: the log is kept for ever
}

// checkRepeat refuses an entry that has the id of an older one, and says something else.
func checkRepeat(old, e Entry) error {
	switch {
	case old.CustomerID == Forgotten:
		return fmt.Errorf("%w, for a customer who was forgotten since: if this %s is a new one, give it an id of its own", ErrEntryReused, e.Kind)
	case old.CustomerID != e.CustomerID || old.Amount != e.Amount || old.Currency != e.Currency:
		return fmt.Errorf("%w, for %s %s of %q: give this %s an id of its own", ErrEntryReused, strings.TrimPrefix(old.Amount, "-"), old.Currency, old.CustomerID, e.Kind)
	case old.OrderID != e.OrderID:
		return fmt.Errorf("%w, for a payment that names %s: take that one back, and give this one an id of its own", ErrEntryReused, orderOrNone(old.OrderID))
	}
	return nil
}

func orderOrNone(id string) string {
	if id == "" {
		return "no order"
	}
	return fmt.Sprintf("the order %q", id)
}

// By credit_entries_customer.
const sqlEntries = `SELECT ` + entryColumns + ` FROM credit_entries WHERE customer_id = $1 AND seq < $2 ORDER BY seq DESC LIMIT $3`

// Entries lists a customer's entries, newest first, below a sequence number; 0 means all.
func (tx *Tx) Entries(customerID string, before int64, limit int) ([]Entry, error) {
	entries, err := db.Collect(tx.sql, sqlEntries, []any{customerID, cmp.Or(before, math.MaxInt64), limit}, scanEntry)
	if err != nil {
		return nil, err
	}
	return entries, tx.noteCorrections(entries)
}
