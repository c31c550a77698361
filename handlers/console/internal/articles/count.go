package articles

import (
	"net/url"
	"strconv"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// sameCountFor is how long a count is taken to go on for a person who has left its page.
const sameCountFor = time.Hour

// The answers to the question what a second count of an article means.
const (
	addToCount   = "add"
	replaceCount = "replace"
)

// recountForm is the question whether a count adds to an earlier one of the article, or replaces it.
type recountForm struct {
	Earlier till.Move // its Seq is 0 if there is none; a form that was sent has only that
	Answer  string
}

func readRecountForm(f url.Values) recountForm {
	r := recountForm{Answer: f.Get("recount")}
	r.Earlier.Seq, _ = strconv.ParseInt(f.Get("earlier"), 10, 64)
	return r
}

// read finds the earlier count. An answer about another one is dropped.
func (r *recountForm) read(tx *outbox.Tx, sku string, since int64) error {
	earlier, _, err := stock.In(tx).RecentCount(sku, since, tx.Now()-sameCountFor.Milliseconds())
	if earlier.Seq != r.Earlier.Seq {
		r.Answer = ""
	}
	r.Earlier = earlier
	return err
}

// addTo gives a count the answer. Without one it replaces the level, unless another count was saved meanwhile.
func (r recountForm) addTo(act *till.StockAction) {
	act.IsAlone = act.Kind == till.Counted
	switch r.Answer {
	case addToCount:
		act.AddsTo = r.Earlier.Seq
	case replaceCount:
		act.Replaces = r.Earlier.Seq
	}
}

type recountView struct {
	Question         string
	Add, Replace     string
	IsAdd, IsInstead bool
}

// view is nil if there is nothing to ask.
func (r recountForm) view(l *page.Language, unit till.Unit) *recountView {
	if r.Earlier.Seq == 0 {
		return nil
	}
	counted := l.Shelf(r.Earlier.Quantity, unit)
	return &recountView{
		Question:  l.Say("recount.question", "Quantity", counted, "Time", l.Time(r.Earlier.At, l.Region.Hours)),
		Add:       l.Say("recount.add", "Quantity", counted),
		Replace:   l.Say("recount.replace", "Quantity", counted),
		IsAdd:     r.Answer == addToCount,
		IsInstead: r.Answer == replaceCount,
	}
}

// foldMoves adds the further parts and the corrections of movements to these. Both lists have the newest first. A correction
// of a movement that is not in the list is left out.
func foldMoves(moves []till.Move) (folded []till.Move) {
	type addition struct{ quantity, change money.Amount }
	isListed := map[int64]bool{}
	for _, m := range moves {
		isListed[m.Seq] = true
	}
	added := map[int64]addition{}
	for _, m := range moves {
		m.Quantity = m.Quantity.Add(added[m.Seq].quantity).Short()
		m.Change = m.Change.Add(added[m.Seq].change).Short()
		earlier := max(m.AddsTo, m.Corrects)
		if isListed[earlier] {
			added[earlier] = addition{added[earlier].quantity.Add(m.Quantity), added[earlier].change.Add(m.Change)}
		} else if m.Corrects == 0 {
			folded = append(folded, m)
		}
	}
	return folded
}
