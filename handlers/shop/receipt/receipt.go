package receipt

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"comanda/store/views"
)

// firstLine is the first line. Another form of the lines, or of a verdict's words, is another version.
const firstLine = "comanda receipt 1"

// Receipt is the proof receipt of one order.
type Receipt struct {
	OrderID string
	Lines   []string
	Text    string   // the lines, each with its "\n"
	SHA256  string   // hex, of Text
	SQL     []string // the queries that list the very rows, for `comanda sql`
	Verdict Verdict
}

// Of makes the receipt of a story that outbox.Tx.Story told.
func Of(s views.Story) Receipt {
	r := Receipt{OrderID: orderID(s), Verdict: Judge(s)}
	r.Lines = append([]string{firstLine, s.Noun() + " " + quote(r.OrderID)}, rowLines(s)...)
	r.Lines = append(r.Lines, prunedLines(s.Pruned)...)
	if open := openLine(s); open != "" {
		r.Lines = append(r.Lines, open)
	}
	r.Lines = append(r.Lines, "verdict: "+r.Verdict.Text)
	r.Text = strings.Join(r.Lines, "\n") + "\n"
	sum := sha256.Sum256([]byte(r.Text))
	r.SHA256 = hex.EncodeToString(sum[:])
	r.SQL = append(queries(s, r.OrderID), bookQueries(s)...)
	if len(s.Till) > 0 {
		r.SQL = append(r.SQL, "SELECT seq, at, kind, series, n, till, who, total, rounding, payments, line_items FROM till_journal WHERE order_id = "+literal(s, r.OrderID)+" ORDER BY seq")
	}
	return r
}

// orderID is the order that the rows of a story name, also where no decision does.
func orderID(s views.Story) string {
	switch {
	case s.Order != nil:
		return s.Order.OrderID
	case len(s.Events) > 0:
		return s.Events[0].OrderID
	case len(s.Tickets) > 0:
		return s.Tickets[0].AggregateID
	case len(s.Ledger) > 0:
		return s.Ledger[0].AggregateID
	case len(s.Effects) > 0:
		return s.Effects[0].AggregateID
	case s.Sale != nil:
		return s.Sale.OrderID
	case len(s.Told) > 0:
		return s.Told[0].OrderID
	}
	return ""
}
