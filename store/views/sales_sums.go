package views

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"comanda/schema/money"
	"comanda/store/shop"
)

// The sales sums hold what each article and each person has sold, for the spans of the totals and for months. A span has
// thousands of articles, so its sums are lines of one text, which Go adds many times faster than SQL would add rows.

// The topics of the sums. A chart reads only the small one.
const (
	ofArticles = "articles"
	ofPeople   = "people"
)

// The kinds of a SalesRow that are no till.ExceptionKind.
const (
	SoldAtTill = "till"
	SoldOnWeb  = "web"
)

// SalesFigures are sales less returns, in one currency.
type SalesFigures struct {
	N        money.Amount // of an article its quantity; of a person the number of sales or exceptions
	Total    money.Amount // with tax
	Net      money.Amount // without tax; of exceptions, so much of Total is shares of those that stand with several people
	Uncosted money.Amount // so much of Net is of lines without a cost
	Cost     money.Amount // of the other lines, not rounded; goods that came back broken stay in it
}

func (f *SalesFigures) each() [5]*money.Amount {
	return [...]*money.Amount{&f.N, &f.Total, &f.Net, &f.Uncosted, &f.Cost}
}

// Plus adds two sets of figures.
func (f SalesFigures) Plus(o SalesFigures) SalesFigures {
	return SalesFigures{f.N.Add(o.N), f.Total.Add(o.Total), f.Net.Add(o.Net), f.Uncosted.Add(o.Uncosted), f.Cost.Add(o.Cost)}
}

func (f SalesFigures) neg() SalesFigures {
	return SalesFigures{f.N.Neg(), f.Total.Neg(), f.Net.Neg(), f.Uncosted.Neg(), f.Cost.Neg()}
}

// IsZero reports whether all figures are 0.
func (f SalesFigures) IsZero() bool {
	for _, a := range f.each() {
		if !a.IsZero() {
			return false
		}
	}
	return true
}

// SalesKey names a row of the sums.
type SalesKey struct {
	Currency   string
	Kind       string // of a person: SoldAtTill, SoldOnWeb or a till.ExceptionKind
	Name       string // the person, or the ID of the article's label; "" for the web, and for free lines
	Department string // of an article, when it was sold
}

// SalesRow is the figures of an article or a person.
type SalesRow struct {
	SalesKey
	SalesFigures
}

// oneField keeps a name that another client has stored from ending its field or its line.
var oneField = strings.NewReplacer("\t", " ", "\n", " ").Replace

func (k SalesKey) text() string {
	return oneField(k.Currency) + "\t" + k.Kind + "\t" + oneField(k.Name) + "\t" + oneField(k.Department)
}

func readKey(text string) (k SalesKey) {
	k.Currency, text, _ = strings.Cut(text, "\t")
	k.Kind, text, _ = strings.Cut(text, "\t")
	k.Name, k.Department, _ = strings.Cut(text, "\t")
	return k
}

// sums are figures by the text of their SalesKey.
type sums map[string]*SalesFigures

func (s sums) add(key string, f SalesFigures) {
	had := s[key]
	if had == nil {
		had = new(SalesFigures)
		s[key] = had
	}
	*had = had.Plus(f)
}

func (s sums) addAll(more sums) {
	for key, f := range more {
		s.add(key, *f)
	}
}

func (s sums) dropZeros() {
	maps.DeleteFunc(s, func(_ string, f *SalesFigures) bool { return f.IsZero() })
}

func (s sums) rows() []SalesRow {
	s.dropZeros()
	all := make([]SalesRow, 0, len(s))
	for key, f := range s {
		all = append(all, SalesRow{readKey(key), *f})
	}
	return all
}

// text has a line for each key: the key, a tab, and the figures with spaces between them. A figure of 0 is empty.
func (s sums) text() string {
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(s)) {
		b.WriteString(key)
		before := byte('\t')
		for _, a := range s[key].each() {
			b.WriteByte(before)
			before = ' '
			if !a.IsZero() {
				b.WriteString(a.Short().String())
			}
		}
		b.WriteByte('\n')
	}
	return b.String()
}

func unreadableSums(why error) error {
	return fmt.Errorf("the sums of the reports can't be read, so run `comanda report day --recount`: %v: %w", why, shop.ErrUnreadable)
}

// readText calls add with each line that sums.text has written.
func readText(text string, add func(key string, f SalesFigures)) (err error) {
	for line := range strings.Lines(text) {
		end := strings.LastIndexByte(line, '\t')
		if end < 0 {
			return unreadableSums(fmt.Errorf("%.40q has no figures", line))
		}
		var f SalesFigures
		rest := strings.TrimSuffix(line[end+1:], "\n")
		for _, a := range f.each() {
			var figure string
			figure, rest, _ = strings.Cut(rest, " ")
			if figure == "" {
				continue
			}
			if *a, err = money.Parse(figure); err != nil {
				return unreadableSums(err)
			}
		}
		add(line[:end], f)
	}
	return nil
}

// sumPlace is a topic in a span that begins at a quarter of an hour.
type sumPlace struct {
	Topic         string
	Span, Quarter int64
}

// placedSums are sums, or changes to them.
type placedSums map[sumPlace]sums

func (p placedSums) at(place sumPlace) sums {
	if p[place] == nil {
		p[place] = sums{}
	}
	return p[place]
}

// add adds figures at a time, in the shortest span.
func (p placedSums) add(topic string, at int64, key SalesKey, f SalesFigures) {
	p.at(sumPlace{topic, 1, shop.QuarterOf(at)}).add(key.text(), f)
}

// storedSums is one place of a row of sales_of_orders.
type storedSums struct {
	Topic   string `json:"topic"`
	Quarter int64  `json:"quarter"`
	Sums    string `json:"sums"`
}

// json is the same for the same sums, and "" for none.
func (p placedSums) json() string {
	if len(p) == 0 {
		return ""
	}
	var all []storedSums
	for _, place := range p.places() {
		all = append(all, storedSums{place.Topic, place.Quarter, p[place].text()})
	}
	text, _ := json.Marshal(all) // texts always can be
	return string(text)
}

func (p placedSums) places() []sumPlace {
	return slices.SortedFunc(maps.Keys(p), func(a, b sumPlace) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Span, b.Span), cmp.Compare(a.Quarter, b.Quarter))
	})
}

// takeOut subtracts the sums that json has written.
func (p placedSums) takeOut(stored string) error {
	if stored == "" {
		return nil
	}
	var all []storedSums
	if err := json.Unmarshal([]byte(stored), &all); err != nil {
		return unreadableSums(err)
	}
	for _, one := range all {
		had := sums{}
		if err := readText(one.Sums, had.add); err != nil {
			return err
		}
		for key, f := range had {
			p.at(sumPlace{one.Topic, 1, one.Quarter}).add(key, f.neg())
		}
	}
	return nil
}
