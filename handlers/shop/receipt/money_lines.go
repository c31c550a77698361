package receipt

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/book"
	"comanda/store/views"
)

// bookLine is a line for a row of one of the book's tables.
type bookLine struct {
	table   string
	seq, at int64
	text    string
}

// lines are for the rows of the book that no ticket stands for. A refund has one line, however many report it.
func (p purse) lines() (all []bookLine) {
	add := func(table string, seq, at int64, format string, args ...any) {
		all = append(all, bookLine{table, seq, at, fmt.Sprintf(format, args...)})
	}
	for _, m := range p.facts.Movements {
		if m.Kind == book.Payment && m.OwnID == book.DepositID && m.OrderID == p.OrderID && !m.Carried {
			add("movements", m.Seq, m.KnownAt, "deposit amount=%s", quote(m.Amount))
		}
	}
	for _, r := range p.Returns {
		if completes(r) {
			add("returns", r.Seq, r.At, "return %s cause=%s completes=%s amount=%s state=%s",
				quote(r.ID), quote(string(r.Cause)), quote(r.Completes), quote(r.Amount.String()), quote(string(r.Promise)))
		}
	}
	for _, r := range p.Refunds {
		if first := r.Movements[0]; hasLine(r) && (r.Counts || r.OrderID == p.OrderID) {
			add("movements", first.Seq, first.KnownAt, "money %s origin=%s way=%s amount=%s state=%s counts=%t reference=%s pays=%s",
				quote(string(r.Kind)), quote(string(r.Origin)), quote(string(r.Way)), quote(r.Amount.String()), quote(string(r.State)),
				r.Counts, quote(r.Reference), quote(strings.Join(r.Pays, " ")))
		}
	}
	if said := p.cancellation(); said.Seq != 0 {
		add("remarks", said.Seq, said.At, "cancellation %s", quote(string(said.Says)))
	}
	return all
}

// hasLine leaves out our refunds and a ticket that was only noted as done, whose ledger rows say as much, and the refunds
// that an older release knew of.
func hasLine(r book.Refund) bool {
	settled := slices.ContainsFunc(r.Movements, func(m book.Movement) bool {
		return m.Teller == book.Person && m.Pays != "" && m.Way == "" && m.Seq == r.ID
	})
	return r.Origin != book.Ours && !r.Carried && !settled
}

// bookQueries list the rows of a receipt's parts and of its other lines from the book.
func bookQueries(s views.Story) (all []string) {
	lines, seqs := purseOf(s).lines(), map[string][]string{}
	for _, p := range partsOf(s) {
		lines = append(lines, bookLine{table: "returns", seq: p.Seq})
	}
	for _, l := range lines {
		seqs[l.table] = append(seqs[l.table], strconv.FormatInt(l.seq, 10))
	}
	for _, q := range [][2]string{
		{"returns", "SELECT seq, created_at, return_id, cause, completes, amount, to_account, line_items, state FROM returns WHERE order_id = " + literal(s, orderID(s)) + " AND"},
		{"movements", "SELECT seq, known_at, kind, teller, way, amount, currency, state, gateway_id, own_id, pays FROM movements WHERE"},
		{"remarks", "SELECT seq, at, says FROM remarks WHERE"},
	} {
		if some := seqs[q[0]]; len(some) > 0 {
			all = append(all, q[1]+" seq IN ("+strings.Join(some, ", ")+") ORDER BY seq")
		}
	}
	return all
}
