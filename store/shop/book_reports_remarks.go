package shop

import (
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
)

const (
	sqlShopsRemarks = `SELECT says, word, names, amount, at, other FROM remarks WHERE order_id = $1 AND says IN ('total', 'cancelled', 'released', 'reinstated', 'listed', 'out') ORDER BY seq`
	sqlHasRecord    = `SELECT 1 FROM movements WHERE order_id = $1 AND teller = 'shop' AND kind <> 'payment' LIMIT 1`
	sqlOrderAmount  = `SELECT amount FROM orders WHERE order_id = $1`
)

// shopsWords is what the book has of a shop's reports on an order, beside their movements. Times are the shop's.
type shopsWords struct {
	ends    book.Says // the last of Cancelled, Released and Reinstated, or ""
	endsAt  int64
	trashed bool   // that end is only the trash
	total   string // the last that it gave, or ""
	totalAt int64
	lists   []recordList
	out     stockWord // the last
}

// stockWord is a shop's word on an order's stock, as its remark has it.
type stockWord struct {
	word, names string
	at          int64
}

// recordList is a shop's complete list of an order's refunds.
type recordList struct {
	at    int64
	names string // the ids of its records, as remarks.names has them
}

func (tx *Tx) readShopsWords(orderID string) (w shopsWords, err error) {
	err = tx.sql.Each(sqlShopsRemarks, []any{orderID}, func(scan func(...any) error) error {
		var says book.Says
		var word, names, amount string
		var at, atShop int64
		if err := scan((*string)(&says), &word, &names, &amount, &at, &atShop); err != nil {
			return err
		}
		switch says {
		case book.NewTotal:
			w.total, w.totalAt = amount, atShop
		case book.Listed:
			w.lists = append(w.lists, recordList{at, names})
		case book.Out:
			w.out = stockWord{word, names, atShop}
		default:
			if says == book.Reinstated { // it has taken its pieces again, so a further cancellation is news
				w.out.word = ""
			}
			w.ends, w.endsAt, w.trashed = says, atShop, word == book.InTrash
		}
		return nil
	})
	return w, err
}

// newRemarks are the remarks of a report that the book does not have: its list of refunds, the order's end, its stock and its total.
func (tx *Tx) newRemarks(orderID, source string, r book.Report) (fresh []book.Remark, err error) {
	known, err := tx.readShopsWords(orderID)
	if err != nil {
		return nil, err
	}
	if r.Complete && r.At != 0 {
		listed := listOf(source, r)
		isNew, err := tx.isNewList(orderID, known.lists, listed)
		if err != nil {
			return nil, err
		}
		if isNew {
			fresh = append(fresh, listed)
		}
	}
	if known.isNewEnd(r) {
		end := book.Remark{Says: r.Ends, With: r.At}
		if r.Trashed {
			end.Word = book.InTrash
		}
		fresh = append(fresh, end)
	}
	if known.isNewOut(r) {
		fresh = append(fresh, r.Out.Remark(r.At))
	}
	isNew, err := tx.isNewTotal(orderID, known, r)
	if err != nil {
		return nil, err
	}
	if isNew {
		fresh = append(fresh, book.Remark{Says: book.NewTotal, Amount: *r.Total, With: r.At})
	}
	return fresh, nil
}

// listOf is the remark that a shop has these records of an order, and no others.
func listOf(source string, r book.Report) book.Remark {
	listed := book.Remark{Says: book.Listed, Word: source, At: r.At}
	for _, m := range r.Movements {
		if m.OwnID != "" {
			listed.Names = append(listed.Names, m.OwnID)
		}
	}
	slices.Sort(listed.Names)
	return listed
}

// isNewList reports whether a list says more than the known ones.
func (tx *Tx) isNewList(orderID string, known []recordList, listed book.Remark) (bool, error) {
	if len(known) == 0 && len(listed.Names) == 0 { // most orders have no refund, and get no remark to say so
		return tx.sql.Find(sqlHasRecord, []any{orderID}, new(int64))
	}
	names := jsonOr(listed.Names, "")
	var newest recordList
	var tied bool // the two newest lists are of one second, so only a later one tells which holds
	for _, l := range known {
		if l.at >= listed.At && l.names == names {
			return false, nil
		}
		if l.at >= newest.at {
			tied = l.at == newest.at
			newest = l
		}
	}
	return newest.at == 0 || tied || newest.names != names, nil
}

// isNewEnd reports whether a report changes how the order has ended. A payment that was released does not come back.
func (known shopsWords) isNewEnd(r book.Report) bool {
	cancelledInTrash := known.trashed && !r.Trashed // before it was put there, or after it was taken out
	repeats := r.Ends == known.ends && !cancelledInTrash
	if r.Ends == "" || repeats || known.ends == book.Released {
		return false
	}
	reinstatedSince := known.ends == book.Reinstated && r.At != 0 && r.At < known.endsAt
	return !reinstatedSince
}

// isNewOut reports whether a report changes the shop's count of the order's pieces. A cancelled order stays put back
// whatever becomes of its money, until it is reinstated, or the shop counts pieces of it as out again. That shows a reopening
// of which no message has come.
func (known shopsWords) isNewOut(r book.Report) bool {
	if r.Out == nil {
		return false
	}
	standsCancelled := known.ends == book.Cancelled || known.ends == book.Released
	outdated := r.At != 0 && r.At < max(known.out.at, known.endsAt)
	countsSomeOut := slices.ContainsFunc(r.Out.Counted, func(l book.Line) bool { return !l.Quantity.IsZero() })
	outAgain := countsSomeOut && r.At > known.endsAt
	staysPutBack := standsCancelled && r.Ends == "" && !outAgain
	if outdated || staysPutBack {
		return false
	}
	said := r.Out.Remark(r.At)
	return said.Word != known.out.word || jsonOr(said.Names, "") != known.out.names
}

// isNewTotal reports whether a report changes the order's total.
func (tx *Tx) isNewTotal(orderID string, known shopsWords, r book.Report) (bool, error) {
	outdated := r.At != 0 && r.At < known.totalAt // a webhook may come twice and late
	if r.Total == nil || outdated {
		return false, nil
	}
	total := known.total
	if total == "" {
		if _, err := tx.sql.Find(sqlOrderAmount, []any{orderID}, &total); err != nil {
			return false, err
		}
	}
	was, err := money.Parse(total)
	if err != nil { // an undecided sale has none to compare
		return true, nil
	}
	return !was.Equal(*r.Total), nil
}
