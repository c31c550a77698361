package sales

import (
	"maps"
	"slices"
	"time"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// LossKind is a way in which the stock has changed without a sale or a delivery.
type LossKind string

// The kinds. A count's two are apart, so that a surplus hides nothing that is missing.
const (
	WrittenOff LossKind = "written_off"
	Missing    LossKind = "missing"
	Surplus    LossKind = "surplus"
)

// LossKinds are all that there are, in the order of a report.
func LossKinds() []LossKind { return []LossKind{WrittenOff, Missing, Surplus} }

// Losses are the written-off goods and the differences of counts in one currency, at their cost without tax. Goods that
// customers have brought back broken are not among them, since Profit has their cost already.
type Losses struct {
	Currency   string  `json:"currency"`
	WrittenOff LossSum `json:"written_off"`
	Missing    LossSum `json:"missing"`
	Surplus    LossSum `json:"surplus"`

	// These are nil where nothing that was sold has a cost, and while the sales' sums are catching up.
	Profit      *money.Amount `json:"profit,omitempty"`
	ProfitAfter *money.Amount `json:"profit_after_losses,omitempty"` // less WrittenOff and Missing, plus Surplus
}

// LossSum adds up the movements of one kind.
type LossSum struct {
	Count       int           `json:"count"`
	WithoutCost int           `json:"without_cost"`   // so many of them have no cost, and are not in Cost
	Cost        *money.Amount `json:"cost,omitempty"` // nil if there are some, and none has a cost
}

// Of returns the sum of a kind.
func (l *Losses) Of(kind LossKind) *LossSum {
	switch kind {
	case WrittenOff:
		return &l.WrittenOff
	case Missing:
		return &l.Missing
	}
	return &l.Surplus
}

// NoLosses are those of a currency that has none.
func NoLosses(currency string) Losses {
	none := LossSum{Cost: new(till.Currency(currency).Zero())}
	return Losses{Currency: currency, WrittenOff: none, Missing: none, Surplus: none}
}

// add never writes through Cost, which copies share.
func (s *LossSum) add(cost *money.Amount) {
	s.Count++
	switch {
	case cost == nil:
		s.WithoutCost++
	case s.Cost == nil:
		s.Cost = cost
	default:
		s.Cost = new(s.Cost.Add(*cost))
	}
	if s.WithoutCost == s.Count {
		s.Cost = nil
	}
}

// Loss is one written-off quantity, or the difference of one count.
type Loss struct {
	Seq      int64         `json:"seq"` // of its movement
	Kind     LossKind      `json:"kind"`
	At       time.Time     `json:"at"`
	Quantity money.Amount  `json:"quantity"` // above 0
	Currency string        `json:"currency"`
	UnitCost *money.Amount `json:"unit_cost,omitempty"`
	Cost     *money.Amount `json:"cost,omitempty"` // rounded, so a list adds up to its sum

	// DescribeLosses fills these in.
	SKU        string    `json:"sku"`
	Name       string    `json:"name"`
	Department string    `json:"department"`
	Unit       till.Unit `json:"unit"`
	Who        string    `json:"who"`
	Note       string    `json:"note"`

	articleID string
}

// readLosses lists those of the period, newest first.
func (q Query) readLosses(tx *outbox.Tx) ([]Loss, error) {
	differences, err := stock.In(tx).StockDifferences(q.From.UnixMilli(), q.To.UnixMilli())
	zeros := zeros{}
	all := make([]Loss, len(differences))
	for i, d := range differences {
		l := Loss{Seq: d.Seq, Kind: Missing, Quantity: d.Change.Neg(), Currency: string(d.Currency), UnitCost: d.Cost, articleID: d.ArticleID}
		l.At = time.UnixMilli(d.At).In(q.From.Location())
		if d.Kind == till.Lost {
			l.Kind = WrittenOff
		} else if d.Change.Sign() > 0 {
			l.Kind = Surplus
			l.Quantity = d.Change
		}
		l.Cost = worth(d.Cost, l.Quantity, zeros.of(d.Currency))
		all[i] = l
	}
	return all, err
}

// zeros remembers Currency.Zero, which is too slow to ask for each of many rows.
type zeros map[till.Currency]money.Amount

func (z zeros) of(c till.Currency) money.Amount {
	zero, known := z[c]
	if !known {
		zero = c.Zero()
		z[c] = zero
	}
	return zero
}

// addLosses adds up the losses of each currency that has any, and sets them beside its profit.
func (r *Report) addLosses(all []Loss) {
	r.LossList = all
	byCurrency := map[string]*Losses{}
	for _, l := range all {
		if byCurrency[l.Currency] == nil {
			byCurrency[l.Currency] = new(NoLosses(l.Currency))
		}
		byCurrency[l.Currency].Of(l.Kind).add(l.Cost)
	}
	for _, in := range r.Sales {
		losses := byCurrency[in.Currency]
		if losses != nil && in.Profit != nil && !r.Behind {
			losses.Profit = in.Profit
			losses.ProfitAfter = losses.takeFrom(*in.Profit)
		}
	}
	r.Losses = []Losses{}
	for _, code := range slices.Sorted(maps.Keys(byCurrency)) {
		r.Losses = append(r.Losses, *byCurrency[code])
	}
}

// takeFrom is nil if no loss has a cost, since the same profit again would say that they were free.
func (l *Losses) takeFrom(profit money.Amount) *money.Amount {
	var hasCost bool
	for _, kind := range LossKinds() {
		sum := l.Of(kind)
		if sum.Count == sum.WithoutCost {
			continue
		}
		hasCost = true
		if kind == Surplus {
			profit = profit.Add(*sum.Cost)
		} else {
			profit = profit.Sub(*sum.Cost)
		}
	}
	if !hasCost {
		return nil
	}
	return &profit
}

// LossesOf returns those of one kind among a list, or for "" all.
func LossesOf(all []Loss, kind LossKind) []Loss {
	return slices.DeleteFunc(slices.Clone(all), func(l Loss) bool { return kind != "" && l.Kind != kind })
}

// DescribeLosses gives some losses their article, their person and their note.
func DescribeLosses(tx *outbox.Tx, some []Loss) error {
	if len(some) == 0 {
		return nil
	}
	var ids []string
	var seqs []int64
	for _, l := range some {
		ids = append(ids, l.articleID)
		seqs = append(seqs, l.Seq)
	}
	var labels map[string]stock.ArticleLabel
	var moves []till.Move
	err := tx.Together(
		func() (err error) { labels, err = stock.In(tx).ArticleLabelsOf(ids); return err },
		func() (err error) { moves, err = stock.In(tx).StockMovesWith(seqs); return err })
	bySeq := map[int64]till.Move{}
	for _, m := range moves {
		bySeq[m.Seq] = m
	}
	for i := range some {
		l := &some[i]
		label := labels[l.articleID]
		l.SKU = label.SKU
		l.Name = label.Name
		l.Department = label.Department
		l.Unit = label.Unit
		l.Who = bySeq[l.Seq].Who
		l.Note = bySeq[l.Seq].Note
	}
	return err
}
