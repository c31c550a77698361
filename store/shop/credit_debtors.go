package shop

import (
	"cmp"
	"math"
	"slices"

	"comanda/schema/money"
	"comanda/store/db"
)

// Debtor is a customer who owes something in a currency.
type Debtor struct {
	CustomerID, Name, Currency string
	Owes                       money.Amount
	Debts                      []Debt // of which Owes is made, oldest first
	PaidAt                     int64  // the last payment since the oldest of them, or 0
}

// Debt is the unpaid part of a purchase or a charge.
type Debt struct {
	At     int64
	Amount money.Amount
	Noted  bool // by a person, such as from a notebook, so it may be older than At
}

// Since is the time of the oldest debt.
func (d Debtor) Since() int64 {
	if len(d.Debts) == 0 {
		return 0
	}
	return d.Debts[0].At
}

const sqlDebtors = `SELECT b.customer_id, coalesce((SELECT c.name FROM customers AS c WHERE c.customer_id = b.customer_id), ''), b.currency, b.balance
	FROM credit_balances AS b WHERE substr(b.balance, 1, 1) <> '-'`

// Debtors lists all who owe something now, the oldest debt first.
func (tx *Tx) Debtors() ([]Debtor, error) {
	all, err := db.Collect(tx.sql, sqlDebtors, nil, func(scan func(...any) error, d *Debtor) error {
		var balance string
		err := scan(&d.CustomerID, &d.Name, &d.Currency, &balance)
		if err != nil {
			return err
		}
		if d.Owes, err = money.Parse(balance); err != nil {
			return unreadable(err, "the balance of", d.CustomerID)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = tx.sql.ForAll(len(all), func(i int) error { return tx.dateDebts(&all[i]) })
	slices.SortFunc(all, func(a, b Debtor) int {
		return cmp.Or(cmp.Compare(a.Since(), b.Since()), cmp.Compare(a.CustomerID, b.CustomerID), cmp.Compare(a.Currency, b.Currency))
	})
	return all, err
}

// By credit_entries_customer.
const sqlEntriesBefore = `SELECT ` + entryColumns + ` FROM credit_entries WHERE customer_id = $1 AND currency = $2 AND seq < $3 ORDER BY seq DESC LIMIT $4`

// dateDebts walks back through an account until it has found the debts of its balance. Payments go to the oldest debt, so
// the balance is owed for the newest ones.
func (tx *Tx) dateDebts(d *Debtor) error {
	w := debtWalk{Debtor: d, left: d.Owes, later: map[string]money.Amount{}, takenBack: map[string]bool{}, corrected: map[int64]money.Amount{}}
	before := int64(math.MaxInt64)
	for limit := 16; w.left.Sign() > 0; limit *= 4 {
		page, err := db.Collect(tx.sql, sqlEntriesBefore, []any{d.CustomerID, d.Currency, before, limit}, scanEntry)
		if err != nil {
			return err
		}
		for _, e := range page {
			if err := w.pass(e); err != nil {
				return err
			}
			before = e.Seq
		}
		if len(page) < limit {
			break
		}
	}
	slices.Reverse(d.Debts)
	return nil
}

// debtWalk passes over an account's entries, newest first.
type debtWalk struct {
	*Debtor
	left      money.Amount            // of the balance, whose debts are older
	later     map[string]money.Amount // by order: its returns and the payments that name it
	takenBack map[string]bool         // the ids of payments
	corrected map[int64]money.Amount  // by the Seq of a charge: the sum of its corrections
}

func (w *debtWalk) pass(e Entry) error {
	amount, err := money.Parse(e.Amount)
	if err != nil {
		return unreadable(err, "the entry", e.Key)
	}
	if w.left.Sign() <= 0 {
		return nil
	}
	if e.Kind == EntryCorrection { // it changes a debt as of that debt's day
		w.corrected[e.Corrects] = w.corrected[e.Corrects].Add(amount)
		return nil
	}
	amount = amount.Add(w.corrected[e.Seq])
	if e.Kind == EntryPayment && !w.takenBack[e.NotedID()] {
		w.PaidAt = max(w.PaidAt, e.At)
	}
	if e.TakesBack != "" { // it is no new debt: the older one is open again
		w.takenBack[e.TakesBack] = true
	}
	isDebt := amount.Sign() > 0 && e.TakesBack == ""
	if e.OrderID != "" {
		amount = amount.Add(w.later[e.OrderID])
		w.later[e.OrderID] = amount
	}
	if !isDebt || amount.Sign() <= 0 {
		return nil
	}
	delete(w.later, e.OrderID)
	open := money.Min(amount, w.left)
	w.Debts, w.left = append(w.Debts, Debt{e.At, open, e.Kind == EntryCharge}), w.left.Sub(open)
	return nil
}
