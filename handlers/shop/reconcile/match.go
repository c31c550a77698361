package reconcile

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"comanda/handlers/text/spreadsheet"
	"comanda/store/shop"
	"comanda/store/views"
)

// The levels of an id, the surest first. A payment and an order may have several refunds.
const (
	ofRefund = iota
	ofPayment
	ofOrder
	levels
)

// A gateway books a refund up to lag after comanda has made it. Zones and days without a time make it seem up to lead earlier.
const (
	lag  = 7 * 24 * time.Hour
	lead = 2 * 24 * time.Hour
)

// matcher pairs each line with at most one refund, and each refund with at most one line.
type matcher struct {
	byID     [levels]map[string][]*views.Refund
	refundOf map[*Line]*views.Refund
	lineOf   map[*views.Refund]*Line
	guessed  map[*Line]bool // paired by amount and date alone
	receipts map[shape]bool // the shapes of the receipts that the statement shows
}

// shape tells one gateway's ids from another's.
type shape struct {
	prefix string // "re_"
	length int    // of an id without a prefix
}

func shapeOf(id string) shape {
	if prefix, _, has := strings.Cut(id, "_"); has {
		return shape{prefix: prefix + "_"}
	}
	return shape{length: len(id)}
}

func plainID(id string) string { return strings.TrimPrefix(shop.Fold(id), "#") }

func newMatcher(refunds []*views.Refund) *matcher {
	m := &matcher{byID: [levels]map[string][]*views.Refund{{}, {}, {}}, refundOf: map[*Line]*views.Refund{},
		lineOf: map[*views.Refund]*Line{}, guessed: map[*Line]bool{}, receipts: map[shape]bool{}}
	for _, r := range refunds {
		_, number, _ := strings.Cut(r.OrderID, "/")
		for level, ids := range [levels][]string{append([]string{r.Receipt, r.WireKey, r.Key}, r.Names...), r.Payments, {r.OrderID, number, r.Refs["order"]}} {
			for _, id := range ids {
				if id = plainID(id); id != "" {
					m.byID[level][id] = append(m.byID[level][id], r)
				}
			}
		}
	}
	return m
}

// named lists the refunds that a line's ids of one level lead to.
func (m *matcher) named(l *Line, level int) (all []*views.Refund) {
	if level == ofOrder && len(l.ids[level]) > 0 && len(l.orders) > 0 { // the store has told its number from another shop's
		for _, o := range l.orders {
			all = append(all, m.byID[level][plainID(o.ID)]...)
		}
		return slices.DeleteFunc(all, func(r *views.Refund) bool {
			return !slices.ContainsFunc(l.orders, func(o views.NamedOrder) bool { return o.ID == r.OrderID })
		})
	}
	for _, id := range l.ids[level] {
		all = append(all, m.byID[level][plainID(id)]...)
	}
	return all
}

func (m *matcher) related(l *Line) []*views.Refund {
	return slices.Concat(m.named(l, ofRefund), m.named(l, ofPayment), m.named(l, ofOrder))
}

func sameMoney(l *Line, r *views.Refund) bool {
	return (l.Amount == "" || spreadsheet.Shortest(l.Amount) == spreadsheet.Shortest(r.Amount)) && (l.Currency == "" || l.Currency == r.Currency)
}

// mayBe reports whether a line that lacks a refund's own id can still be that refund. A second refund of the same
// payment has another id or another date, and must not pass for the first (TestFindings).
func (m *matcher) mayBe(l *Line, r *views.Refund) bool {
	if len(m.named(l, ofRefund)) > 0 || r.PastGateway() {
		return false
	}
	if s := shapeOf(r.Receipt); (s.prefix != "" || m.receipts[s]) && slices.ContainsFunc(l.ids[ofRefund], func(id string) bool { return shapeOf(id) == s }) {
		return false
	}
	return l.at == 0 || (l.at >= r.CreatedAt-lead.Milliseconds() && (r.DoneAt == 0 || l.undoes || l.at <= r.DoneAt+lag.Milliseconds()))
}

// pair goes from the surest evidence to the weakest, so that a weak match never takes a refund from a sure one.
func (m *matcher) pair(lines []*Line) {
	for _, pass := range []struct {
		level int
		same  bool
	}{{ofRefund, true}, {ofRefund, false}, {ofPayment, true}, {ofOrder, true}, {ofPayment, false}, {ofOrder, false}} {
		for _, l := range lines {
			if m.refundOf[l] != nil || (l.failed && pass.level != ofRefund && !pass.same) {
				continue
			}
			free := slices.DeleteFunc(m.named(l, pass.level), func(r *views.Refund) bool {
				return m.lineOf[r] != nil || (pass.same && !sameMoney(l, r)) || (pass.level != ofRefund && !m.mayBe(l, r))
			})
			if len(free) == 0 {
				continue
			}
			// The nearest in time, and so a done refund before an open one.
			away := func(r *views.Refund) int64 {
				return max(cmp.Or(l.at, r.CreatedAt)-r.DoneAt, r.DoneAt-cmp.Or(l.at, r.CreatedAt))
			}
			r := slices.MinFunc(free, func(a, b *views.Refund) int { return cmp.Compare(away(a), away(b)) })
			m.refundOf[l], m.lineOf[r] = r, l
			if slices.Contains(l.ids[ofRefund], r.Receipt) {
				m.receipts[shapeOf(r.Receipt)] = true
			}
		}
	}
}

// guess pairs a line with the only refund of its amount and date, where the two have no kind of id in common, as with a
// refund that went through the shop's platform.
func (m *matcher) guess(lines []*Line, expected []*views.Refund) {
	refunds, rows := map[string][]*views.Refund{}, map[string][]*Line{}
	for _, r := range expected {
		if amount := spreadsheet.Shortest(r.Amount); m.lineOf[r] == nil {
			refunds[amount] = append(refunds[amount], r)
		}
	}
	for _, l := range lines {
		if amount := spreadsheet.Shortest(l.Amount); m.refundOf[l] == nil && len(m.related(l)) == 0 {
			rows[amount] = append(rows[amount], l)
		}
	}
	for amount, some := range rows {
		if !slices.ContainsFunc(some, func(l *Line) bool { return l.Reference != "" }) {
			m.guessByTime(some, refunds[amount])
			continue
		}
		if len(some) != 1 || len(refunds[amount]) != 1 {
			continue
		}
		l, r := some[0], refunds[amount][0]
		otherPayment := slices.ContainsFunc(l.ids[ofPayment], func(id string) bool { return shapeOf(id) == shapeOf(r.Refs["payment"]) })
		if l.at != 0 && len(l.ids[ofOrder]) == 0 && !otherPayment && sameMoney(l, r) && m.mayBe(l, r) {
			m.refundOf[l], m.lineOf[r], m.guessed[l] = r, l, true
		}
	}
}

// guessByTime pairs lines of one amount that have no id at all, each with the nearest refund.
func (m *matcher) guessByTime(lines []*Line, free []*views.Refund) {
	slices.SortFunc(free, func(a, b *views.Refund) int { return cmp.Compare(a.DoneAt, b.DoneAt) })
	for _, l := range lines {
		if l.at == 0 || len(free) == 0 {
			continue
		}
		i, _ := slices.BinarySearchFunc(free, l.at, func(r *views.Refund, at int64) int { return cmp.Compare(r.DoneAt, at) })
		if i == len(free) || (i > 0 && (l.at-free[i-1].DoneAt <= free[i].DoneAt-l.at || !m.mayBe(l, free[i]))) {
			i--
		}
		if r := free[i]; sameMoney(l, r) && m.mayBe(l, r) {
			m.refundOf[l], m.lineOf[r], m.guessed[l], free = r, l, true, slices.Delete(free, i, i+1)
		}
	}
}

// splitFailed returns the refunds that stand and those that have failed. A row that undoes another takes its place.
func splitFailed(lines []*Line) (made, failed []*Line) {
	byReference, undone := map[string][]*Line{}, map[*Line]bool{}
	for _, l := range lines {
		if l.failed {
			failed = append(failed, l)
		} else if l.Reference != "" {
			byReference[l.Reference] = append(byReference[l.Reference], l)
		}
	}
	for _, f := range failed {
		for _, l := range byReference[f.Reference] {
			if f.undoes && !undone[l] && (f.Amount == "" || f.Amount == l.Amount) {
				undone[l], f.Amount = true, l.Amount
				break
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(lines), func(l *Line) bool { return l.failed || undone[l] }), failed
}

// judge returns the kind of a line's finding, or "" if it agrees, and the refund that it is about.
func (m *matcher) judge(l *Line) (Kind, *views.Refund) {
	switch r := m.refundOf[l]; {
	case r == nil:
	case !sameMoney(l, r):
		return Different, r
	case r.DoneAt == 0 && !r.Pending:
		return Unrecorded, r
	case m.guessed[l]:
		return Probable, r
	default:
		return "", r
	}
	for _, r := range m.named(l, ofRefund) {
		if first := m.lineOf[r]; first.Reference == l.Reference && l.Reference == r.Receipt && first.Amount == l.Amount && first.at == l.at {
			return Repeated, r
		}
	}
	related := m.related(l)
	for _, r := range related {
		if sameMoney(l, r) && (r.DoneAt != 0 || m.lineOf[r] != nil) {
			return Twice, r
		}
	}
	if len(related) > 0 {
		return Extra, related[0]
	}
	return Extra, nil
}
