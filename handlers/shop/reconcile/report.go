package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/bojanz/currency"

	"comanda/handlers/text/spreadsheet"
	"comanda/store/shop"
	"comanda/store/views"
)

// Kind is a way in which a statement and the shop disagree. The folder words says what each means.
type Kind string

// The kinds.
const (
	Twice      Kind = "twice"
	Both       Kind = "refund_and_chargeback"
	Disputed   Kind = "chargeback"
	Won        Kind = "dispute_won"
	Missing    Kind = "missing"
	Failed     Kind = "failed"
	Different  Kind = "different"
	Extra      Kind = "extra"
	Unrecorded Kind = "unrecorded"
	Simulated  Kind = "missing_simulated"
	ByHand     Kind = "missing_by_hand"
	Reported   Kind = "missing_reported"
	AtEdge     Kind = "missing_at_edge"
	Repeated   Kind = "repeated"
	Probable   Kind = "probable"
)

// kinds has the gravest first.
var kinds = []Kind{Twice, Both, Missing, Failed, Different, Disputed, Won, Extra, Unrecorded, Simulated, ByHand, Reported, AtEdge, Repeated, Probable}

// Title names the kind in a language.
func (k Kind) Title(lang string) string { return phrase("title." + string(k)).In(lang) }

// Advice says what to do.
func (k Kind) Advice(lang string) string { return phrase("advice." + string(k)).In(lang) }

// Finding is one disagreement. Ours or Theirs is nil for a refund that only one side has.
type Finding struct {
	Kind    Kind          `json:"kind"`
	OrderID string        `json:"order_id"`               // "" if unknown
	Number  string        `json:"order_number,omitempty"` // as its shop calls it
	Ours    *views.Refund `json:"ours"`
	Theirs  *Line         `json:"statement"`
	Do      string        `json:"do"` // in English
	Book    string        `json:"-"`  // for Options.Book; "" unless a person can book it

	booking *shop.DisputeNote
}

// Order is the order as people know it: its number, or else its id.
func (f Finding) Order() string { return cmp.Or(f.Number, f.OrderID) }

// Total has the sums of the compared refunds in one currency. Currency is "" for lines that name none and match nothing.
type Total struct {
	Currency string `json:"currency"`
	Ours     string `json:"ours"`
	Theirs   string `json:"statement"`
}

// Report is the result of a comparison, or the Faults that prevented it.
type Report struct {
	From     string              `json:"from"`
	To       string              `json:"to"`
	Agreed   int                 `json:"agreed"`
	Booked   int                 `json:"booked,omitempty"` // disputes, by this run
	Totals   []Total             `json:"totals"`
	Findings []Finding           `json:"findings"`
	Notes    spreadsheet.Remarks `json:"notes,omitempty"`
	Faults   spreadsheet.Remarks `json:"faults,omitempty"`
	Columns  map[string]string   `json:"columns,omitempty"` // the first that was read for each field
	Header   []string            `json:"-"`
	Layout   Layout              `json:"-"`
}

// add counts a finding; one without a kind agrees.
func (r *Report) add(f Finding) {
	code := ""
	if f.Ours != nil {
		f.OrderID, f.Number, code = f.Ours.OrderID, f.Ours.Number, f.Ours.Currency
	}
	if f.Kind == Extra {
		f.Ours = nil // another refund of its order
	}
	if f.Ours != nil && (f.Ours.DoneAt != 0 || f.Ours.Pending) && f.Kind != Twice && f.Kind != Repeated {
		t := r.total(code)
		t.Ours = sum(t.Ours, f.Ours.Amount, code)
	}
	if l := f.Theirs; l != nil && !l.failed {
		t := r.total(cmp.Or(l.Currency, code))
		t.Theirs = sum(t.Theirs, l.Amount, t.Currency)
	}
	r.note(f)
}

// note is add without the totals.
func (r *Report) note(f Finding) {
	if f.Kind == "" {
		r.Agreed++
		return
	}
	f.Do = f.Kind.Advice("en")
	r.Findings = append(r.Findings, f)
}

func (r *Report) total(code string) *Total {
	i, found := slices.BinarySearchFunc(r.Totals, code, func(t Total, code string) int { return cmp.Compare(t.Currency, code) })
	if !found {
		r.Totals = slices.Insert(r.Totals, i, Total{code, withDecimals("0", code), withDecimals("0", code)})
	}
	return &r.Totals[i]
}

// sum adds exactly, also without a currency. An amount that can't be read counts as 0.
func sum(total, amount, code string) string {
	var all big.Rat
	for _, text := range []string{total, amount} {
		if n, ok := new(big.Rat).SetString(text); ok {
			all.Add(&all, n)
		}
	}
	decimals, _ := all.FloatPrec()
	return withDecimals(all.FloatString(decimals), code)
}

// withDecimals pads an amount to its currency's decimals, or to two. It never rounds.
func withDecimals(amount, code string) string {
	decimals, known := currency.GetDigits(code)
	if !known {
		decimals = 2
	}
	whole, fraction, _ := strings.Cut(amount, ".")
	return strings.TrimSuffix(whole+"."+fraction+strings.Repeat("0", max(0, int(decimals)-len(fraction))), ".")
}

// counted is "charge: 12, payout: 1".
func counted(counts map[string]int) string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		all = append(all, fmt.Sprintf("%s: %d", name, counts[name]))
	}
	return strings.Join(all, ", ")
}

// Groups returns the findings kind by kind.
func (r *Report) Groups() (groups [][]Finding) {
	for i, f := range r.Findings {
		if i == 0 || f.Kind != r.Findings[i-1].Kind {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], f)
	}
	return groups
}

// Table returns the findings for the accountant.
func (r *Report) Table(lang string, zone *time.Location) spreadsheet.Table {
	t := spreadsheet.Table{Name: r.From + " " + r.To, Header: strings.Split(tableHeader.In(lang), ",")}
	text := spreadsheet.Text
	for _, f := range r.Findings {
		ours, theirs := cmp.Or(f.Ours, &views.Refund{}), cmp.Or(f.Theirs, &Line{})
		var done spreadsheet.Cell
		if ours.DoneAt != 0 {
			done = spreadsheet.Time(time.UnixMilli(ours.DoneAt).In(zone))
		}
		t.Rows = append(t.Rows, []spreadsheet.Cell{text(f.Kind.Title(lang)), text(f.OrderID), text(ours.Customer),
			spreadsheet.Number(ours.Amount), text(ours.Currency), done, text(ours.Receipt),
			spreadsheet.Number(theirs.Amount), text(theirs.Currency), text(theirs.Day), text(theirs.Reference), text(theirs.In(lang)), text(f.Kind.Advice(lang)), text(f.Number)})
	}
	return t
}
