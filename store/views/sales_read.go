package views

import (
	"cmp"
	"maps"
	"slices"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/shop"
	"comanda/store/stock"
)

// The times in this file are Unix milliseconds, and count from the beginning of their quarter of an hour.

const sqlSalesSums = `SELECT sums FROM sales_sums WHERE span = $1 AND quarter >= $2 AND quarter < $3 AND topic = $4`

// eachSum calls add with the parts of a topic's sums. Those of one key add up to its figures.
func (tx *Tx) eachSum(topic string, from, to int64, add func(key string, f SalesFigures)) error {
	first, end := shop.QuarterOf(from), shop.QuarterOf(to)
	takeOut := func(key string, f SalesFigures) { add(key, f.neg()) }
	runs := runsBetween(first, end)
	readRun := func(i int) error {
		count := add
		if runs[i].takenOut {
			count = takeOut
		}
		return tx.readTexts(count, sqlSalesSums, append(runs[i].bounds, topic)...)
	}
	var u unsummed
	err := tx.Together(db.Into(&u, tx.unsummed), func() error { return tx.sql.ForAll(len(runs), readRun) })
	if err != nil {
		return err
	}
	for place, some := range u.changes {
		isInPeriod := first <= place.Quarter && place.Quarter < end
		if place.Topic != topic || !isInPeriod {
			continue
		}
		for key, f := range some {
			add(key, *f)
		}
	}
	return nil
}

// SalesByPerson returns each person's sales and exceptions from one time up to another, and the sales of the web, in no order.
func (tx *Tx) SalesByPerson(from, to int64) ([]SalesRow, error) {
	all := sums{}
	if err := tx.eachSum(ofPeople, from, to, all.add); err != nil {
		return nil, err
	}
	return all.rows(), nil
}

// EachArticleSum calls add with the sales of articles from one time up to another, in no order. An article has many rows,
// which the caller adds up, and which may come to 0. There are too many to hold them all.
func (tx *Tx) EachArticleSum(from, to int64, add func(SalesRow)) error {
	return tx.eachSum(ofArticles, from, to, func(key string, f SalesFigures) { add(SalesRow{readKey(key), f}) })
}

// SalesBehind reports whether the sales' figures are incomplete, since DB.Index is catching up.
func (tx *Tx) SalesBehind() (bool, error) {
	u, err := tx.unsummed()
	return u.behind, err
}

// EndOfTime is after every time that the sums know.
const EndOfTime = (shop.LastQuarter + 1) * shop.QuarterMS

// quantitiesSince are those of all articles, by their ids.
func (tx *Tx) quantitiesSince(since int64) (map[string]money.Amount, error) {
	all := map[string]money.Amount{}
	err := tx.EachArticleSum(since, EndOfTime, func(r SalesRow) { all[r.Name] = all[r.Name].Add(r.N) })
	return all, err
}

// SoldSince returns the quantity of each article that the tills and the web have sold since a time, less returns. It reads
// the sums of all articles, so ask once for a whole list.
func (tx *Tx) SoldSince(skus []string, since int64) (map[string]money.Amount, error) {
	var ids map[string]string
	var sold map[string]money.Amount
	err := tx.Together(
		func() (err error) { ids, err = stock.IDsOfCodes(stock.In(tx.outboxTx), skus); return err },
		func() (err error) { sold, err = tx.quantitiesSince(since); return err })
	bySKU := make(map[string]money.Amount, len(ids))
	for sku, id := range ids {
		bySKU[sku] = sold[id].Short()
	}
	return bySKU, err
}

const sqlFirstSummed = `SELECT quarter FROM sales_sums WHERE topic = '` + ofArticles + `' AND span = 1 ORDER BY quarter LIMIT 1`

// FirstSaleAt is the time at which the sales' figures begin, or EndOfTime if there are none.
func (tx *Tx) FirstSaleAt() (int64, error) {
	first := int64(shop.LastQuarter + 1)
	var u unsummed
	if err := tx.Together(db.Into(&u, tx.unsummed), tx.find(sqlFirstSummed, nil, &first)); err != nil {
		return 0, err
	}
	for place := range u.changes {
		if place.Topic == ofArticles {
			first = min(first, place.Quarter)
		}
	}
	return first * shop.QuarterMS, nil
}

// BestSold lists the codes of the articles of which most was sold since a time, the best first. It leaves out archived ones.
func (tx *Tx) BestSold(since int64, limit int) (skus []string, err error) {
	sold, err := tx.quantitiesSince(since)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(sold, func(_ string, quantity money.Amount) bool { return quantity.Sign() <= 0 })
	best := slices.SortedFunc(maps.Keys(sold), func(a, b string) int { return cmp.Or(sold[b].Cmp(sold[a]), cmp.Compare(a, b)) })
	for ids := range slices.Chunk(best, 2*max(limit, 1)) {
		codes, err := stock.CodesOnSale(stock.In(tx.outboxTx), ids)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			if codes[id] != "" {
				skus = append(skus, codes[id])
			}
		}
		if len(skus) >= limit {
			return skus[:limit], nil
		}
	}
	return skus, nil
}

const (
	sqlAllPeople    = `SELECT sums FROM sales_sums WHERE topic = '` + ofPeople + `' AND span = $1`
	sqlRecentPeople = `SELECT who FROM till_journal WHERE seq > ` + lastSummed + ` ORDER BY seq DESC LIMIT $1`
)

// TillPeople lists the names of all who have sold or had an exception at a till, former cashiers too.
func (tx *Tx) TillPeople() ([]string, error) {
	summed := sums{}
	var names []string
	err := tx.Together(db.CollectInto(&names, tx.sql, sqlRecentPeople, []any{mostUnsummed}, db.ScanText),
		func() error { return tx.readTexts(summed.add, sqlAllPeople, slices.Max(shop.TotalSpans)) })
	for _, row := range summed.rows() {
		names = append(names, row.Name)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" }), err
}

// Each series numbers its sales without a gap, so its last number counts them. By till_journal_number.
const sqlSummedSales = `SELECT coalesce(sum((SELECT j.n FROM till_journal AS j WHERE j.kind = 'sale' AND j.series = s.series AND +j.seq <= ` + lastSummed + `
	ORDER BY j.n DESC LIMIT 1)), 0) FROM till_series AS s`

// MiscountedSales has a line if the sums count more or fewer sales than the journal has up to their cursor.
func MiscountedSales(tx *Tx) ([]string, error) {
	summed := sums{}
	var booked int64
	err := tx.Together(tx.find(sqlSummedSales, nil, &booked), func() error { return tx.readTexts(summed.add, sqlAllPeople, slices.Max(shop.TotalSpans)) })
	if err != nil {
		return nil, err
	}
	var counted money.Amount
	for _, row := range summed.rows() {
		if row.Kind == SoldAtTill {
			counted = counted.Add(row.N)
		}
	}
	if counted.Equal(money.Whole(booked)) {
		return nil, nil
	}
	return []string{counted.String() + " sales in place of " + shop.Digits(booked)}, nil
}

// ExceptionFilter chooses a page of the entries that have exceptions.
type ExceptionFilter struct {
	From, Until int64
	Of          []SalesKey // the people and kinds, as SalesByPerson names them; an entry needs one of them
	BeforeAt    int64      // with BeforeSeq: the last entry of the page before, or 0
	BeforeSeq   int64
	Limit       int
}

// By the primary key.
const sqlExceptions = `SELECT at, seq FROM till_exceptions WHERE who = $1 AND kind = $2 AND at >= $3 AND at <= $4 AND (at < $4 OR seq < $5) ORDER BY at DESC, seq DESC LIMIT $6`

// entryPlace is the time and the sequence number of an entry.
type entryPlace [2]int64

// TillExceptions lists entries that have exceptions, newest first.
func (tx *Tx) TillExceptions(f ExceptionFilter) ([]till.Entry, error) {
	end := entryPlace{f.Until, 0}
	if f.BeforeSeq != 0 && f.BeforeAt < f.Until {
		end = entryPlace{f.BeforeAt, f.BeforeSeq}
	}
	found, err := db.Map(tx.sql, f.Of, func(k SalesKey) ([]entryPlace, error) {
		return db.Collect(tx.sql, sqlExceptions, []any{k.Name, k.Kind, f.From, end[0], end[1], f.Limit},
			func(scan func(...any) error, p *entryPlace) error { return scan(&p[0], &p[1]) })
	})
	if err != nil {
		return nil, err
	}
	u, err := tx.unsummed()
	if err != nil {
		return nil, err
	}
	places := slices.Concat(found...)
	for _, e := range slices.Concat(u.entries, u.restated) {
		place := entryPlace{e.At, e.Seq}
		if e.At >= f.From && slices.Compare(place[:], end[:]) < 0 && f.fits(e) {
			places = append(places, place)
		}
	}
	slices.SortFunc(places, func(a, b entryPlace) int { return slices.Compare(b[:], a[:]) })
	places = slices.Compact(places)
	var seqs []int64
	for _, p := range places[:min(len(places), f.Limit)] {
		seqs = append(seqs, p[1])
	}
	return journal.EntriesWith(journal.In(tx.outboxTx), seqs)
}

func (f ExceptionFilter) fits(e till.Entry) bool {
	for _, x := range e.Exceptions() {
		for _, share := range e.Shares(x) {
			if f.Has(share.Who, x.Kind) {
				return true
			}
		}
	}
	return false
}

// Has reports whether the filter asks for a person's exceptions of a kind.
func (f ExceptionFilter) Has(who string, kind till.ExceptionKind) bool {
	name := oneField(who)
	return slices.ContainsFunc(f.Of, func(k SalesKey) bool { return k.Kind == string(kind) && k.Name == name })
}
