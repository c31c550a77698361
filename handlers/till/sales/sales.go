package sales

import (
	"maps"
	"slices"
	"time"

	"comanda/handlers/shop/report"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/stock"
	"comanda/store/views"
)

// Query says what a report is to have.
type Query struct {
	report.Period
	Costs bool // its reader may see costs and profit
	Goods bool // it has articles and departments, which cost most of its time

	WithLosses bool // it has the losses of stock too, if its reader may see costs

	Department *string // if it is not nil, the goods are only those that were sold in this department
	Ends       int     // if it is not 0, Articles may lack all but so many of the best sellers and of the worst, which saves time
}

func (q Query) hasLosses() bool { return q.WithLosses && q.Costs }

// Report is the sales of a period.
type Report struct {
	Before report.Period `json:"before"`
	Sales  []InCurrency  `json:"sales"`
	Behind bool          `json:"-"` // the figures are incomplete, since the sums are catching up

	Losses   []Losses `json:"losses,omitempty"` // of each currency that has any, with sales or without
	LossList []Loss   `json:"-"`                // newest first
}

// InCurrency is the sales in one currency.
type InCurrency struct {
	Currency string `json:"currency"`
	Compared
	// SoFar is the period before up to the moment that corresponds to now. It is nil unless the period is running.
	SoFar       *Figures     `json:"before_so_far,omitempty"`
	Steps       []Step       `json:"steps"`
	Articles    []Article    `json:"articles"` // by their total, with those that have sold nothing
	Unlisted    int          `json:"-"`        // so many articles have sold nothing, and are not among Articles because of Query.Ends
	FreeLines   money.Amount `json:"-"`        // their total; they count for no article, and for the department ""
	Departments []Department `json:"departments"`
	Cashiers    []Cashier    `json:"cashiers"`
	CashierDays []CashierDay `json:"cashier_days"`
}

// Figures are sales less returns.
type Figures struct {
	Count    *int64        `json:"count,omitempty"`    // of sales; an article and a department have none
	Quantity *money.Amount `json:"quantity,omitempty"` // only an article has it
	Total    money.Amount  `json:"total"`              // with tax
	Net      money.Amount  `json:"net"`                // without tax

	// These are missing for a reader who may not see costs. Cost and Profit also are where nothing that was sold has a cost.
	WithoutCost *money.Amount `json:"without_cost,omitempty"` // so much of Net counts for no profit
	Cost        *money.Amount `json:"cost,omitempty"`
	Profit      *money.Amount `json:"profit,omitempty"` // Net, less WithoutCost and Cost
}

// Compared are figures beside those of the whole period before.
type Compared struct {
	Figures
	Before Figures `json:"before"`
}

// Step is an hour, a day, a month or a year of the period.
type Step struct {
	From time.Time `json:"from"`
	Compared
}

// Margin is the profit in per cent of the sales that have a cost, or nil.
func (f Figures) Margin() *money.Amount {
	if f.Profit == nil {
		return nil
	}
	return Percent(*f.Profit, f.Net.Sub(*f.WithoutCost))
}

// Percent is a part in per cent of a whole. It is nil where that would say nothing: of 0 or less, or beyond a thousand times.
func Percent(part, whole money.Amount) *money.Amount {
	thousandth := part.Of(one, money.Whole(1000), 9)
	if whole.Sign() <= 0 || thousandth.Above(whole) || thousandth.Neg().Above(whole) {
		return nil
	}
	return new(part.Of(money.Whole(100), whole, 0))
}

var one = money.Whole(1)

// sums are the store's rows of some time.
type sums []views.SalesRow

// reading holds the sums from which a report is made.
type reading struct {
	Query
	bounds             []int64
	steps, stepsBefore []sums
	before, soFar      sums
	running            bool

	labels []stock.ArticleLabel
	goods  map[string]*goods // by currency
}

// quarter is the shortest time that the sums know. The present one counts in both periods of a comparison.
const quarter = 15 * time.Minute

// Read makes the report of a period.
func Read(tx *outbox.Tx, q Query) (Report, error) {
	r := Report{Before: q.Before(), Sales: []InCurrency{}}
	x := reading{Query: q, bounds: q.Bounds(), goods: map[string]*goods{}}
	now := time.UnixMilli(tx.Now()).In(q.From.Location())
	x.running = !now.Before(q.From) && now.Before(q.To)
	from, earlier := q.From.UnixMilli(), r.Before.From.UnixMilli()
	span := func(into *sums, read func(from, to int64) ([]views.SalesRow, error), from, to int64) func() error {
		return func() (err error) { *into, err = read(from, to); return err }
	}
	reads := []func() error{
		db.Into(&r.Behind, views.In(tx).SalesBehind),
		span(&x.before, views.In(tx).SalesByPerson, earlier, from),
		func() (err error) { x.steps, err = readSteps(tx, x.bounds); return err },
		func() (err error) { x.stepsBefore, err = readSteps(tx, boundsBefore(q.Period)); return err },
	}
	if x.running {
		reads = append(reads, span(&x.soFar, views.In(tx).SalesByPerson, earlier, min(from, q.Earlier(now).Add(quarter).UnixMilli())))
	}
	if q.Goods {
		reads = append(reads, func() error { return x.readGoods(tx) })
	}
	var losses []Loss
	if q.hasLosses() {
		reads = append(reads, func() (err error) { losses, err = q.readLosses(tx); return err })
	}
	if err := tx.Together(reads...); err != nil {
		return r, err
	}
	currencies := map[string]bool{}
	for _, row := range slices.Concat(slices.Concat(x.steps...), x.before) {
		currencies[row.Currency] = true
	}
	for _, code := range slices.Sorted(maps.Keys(currencies)) {
		r.Sales = append(r.Sales, inCurrency{&x, code, till.Currency(code).Zero()}.report())
	}
	r.addLosses(losses)
	return r, nil
}

func readSteps(tx *outbox.Tx, bounds []int64) ([]sums, error) {
	var spans [][2]int64
	for i := range len(bounds) - 1 {
		spans = append(spans, [2]int64{bounds[i], bounds[i+1]})
	}
	return outbox.Map(tx, spans, func(s [2]int64) (sums, error) { return views.In(tx).SalesByPerson(s[0], s[1]) })
}

// boundsBefore are those of the steps that stand beside the period's. A range's months are no months of the range before.
func boundsBefore(p report.Period) []int64 {
	if p.Span != report.Range {
		return p.Before().Bounds()
	}
	bounds := p.Bounds()
	for i, at := range bounds {
		bounds[i] = p.Earlier(time.UnixMilli(at).In(p.From.Location())).UnixMilli()
	}
	return bounds
}

// inCurrency makes one currency's part of a report.
type inCurrency struct {
	*reading
	code string
	zero money.Amount
}

func (c inCurrency) report() InCurrency {
	whole := slices.Concat(c.steps...)
	r := InCurrency{Currency: c.code, Compared: Compared{c.sold(whole), c.sold(c.before)}, Cashiers: c.cashiers(whole), CashierDays: c.cashierDays(whole)}
	if c.running {
		r.SoFar = new(c.sold(c.soFar))
	}
	for i, step := range c.steps {
		var before sums
		if i < len(c.stepsBefore) {
			before = c.stepsBefore[i]
		}
		r.Steps = append(r.Steps, Step{c.begin(i), Compared{c.sold(step), c.sold(before)}})
	}
	c.addGoods(&r)
	return r
}

func (c inCurrency) begin(step int) time.Time {
	return time.UnixMilli(c.bounds[step]).In(c.From.Location())
}

// sold adds up the sales among people's rows.
func (c inCurrency) sold(rows sums) Figures {
	var sum views.SalesFigures
	for _, row := range rows {
		isSale := row.Kind == views.SoldAtTill || row.Kind == views.SoldOnWeb
		if isSale && row.Currency == c.code {
			sum = sum.Plus(row.SalesFigures)
		}
	}
	f := c.figures(sum)
	f.Count = new(count(sum.N))
	return f
}

// figures rounds the cost, once.
func (c inCurrency) figures(sum views.SalesFigures) Figures {
	f := Figures{Total: sum.Total.Like(c.zero), Net: sum.Net.Like(c.zero)}
	if !c.Costs {
		return f
	}
	f.WithoutCost = new(sum.Uncosted.Like(c.zero))
	costed := sum.Net.Sub(sum.Uncosted)
	if costed.IsZero() && sum.Cost.IsZero() {
		return f
	}
	cost := sum.Cost.Like(c.zero)
	if cost.Places() > c.zero.Places() {
		cost = cost.Of(one, one, c.zero.Places())
	}
	f.Cost, f.Profit = &cost, new(costed.Sub(cost).Like(c.zero))
	return f
}
