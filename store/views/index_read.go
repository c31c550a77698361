package views

import (
	"iter"
	"slices"
	"strings"
)

// termRange is the terms from one to another, both included.
type termRange struct{ from, to string }

func exactTerm(term string) termRange { return termRange{term, term} }

func termsBeginning(text string) termRange { return termRange{text, text + "\U0010FFFF"} }

// orderBits has a bit for each order of a segment.
type orderBits [segmentBlocks]int64

// condition holds for an order with a term in one of its ranges, and for those in bought.
type condition struct {
	ranges []termRange
	suffix string           // which the term must have too
	bought map[string]int64 // orders that fit by their buyer's name, with their numbers in the index; 0 for a held one
	read   map[int64]segmentRead
}

// segmentRead is a condition's answer for a segment. It costs every walk its effort, so a second walk ends where the first did.
type segmentRead struct {
	bits   *orderBits
	effort int
}

func anyTerm(ranges ...termRange) *condition {
	return &condition{ranges: ranges, read: map[int64]segmentRead{}}
}

func (c *condition) many() bool { return len(c.ranges) > 3 }

func (c *condition) wasBought(orderID string) bool {
	_, is := c.bought[orderID]
	return is
}

func (c *condition) holds(terms []string) bool {
	return slices.ContainsFunc(c.ranges, func(r termRange) bool {
		return slices.ContainsFunc(terms, func(term string) bool { return r.from <= term && term <= r.to && strings.Contains(term, c.suffix) })
	})
}

// The effort after which a walk ends, in rows of index_terms, and that of a seek in it.
const walkEffort, seekEffort = 40_000, 8

// indexReader finds orders in the index and its backlog.
type indexReader struct {
	unindexed
	tx     *Tx
	terms  map[int64]map[int64][]string // of the backlog, by segment and number
	effort int
}

func (tx *Tx) readIndex() (*indexReader, error) {
	u, err := tx.unindexed()
	return &indexReader{unindexed: u, tx: tx}, err
}

func (r *indexReader) backlogTerms(segment int64) map[int64][]string {
	if r.terms == nil {
		r.terms = map[int64]map[int64][]string{}
		known := phraseCache{}
		for _, s := range r.orders {
			if r.terms[s.number/segmentOrders] == nil {
				r.terms[s.number/segmentOrders] = map[int64][]string{}
			}
			r.terms[s.number/segmentOrders][s.number] = s.terms(known)
		}
	}
	return r.terms[segment]
}

const sqlTermBits = `SELECT block, bits FROM index_terms WHERE segment = $1 AND term BETWEEN $2 AND $3 AND ($4 = '' OR term LIKE '%' || $4 || '%')`

const (
	exactAtOnce  = 8
	sqlExactBits = `SELECT block, bits FROM (VALUES ($2), ($3), ($4), ($5), ($6), ($7), ($8), ($9)) AS wanted
	CROSS JOIN index_terms WHERE segment = $1 AND term = wanted.column1` // IN would make a temporary table each time
)

// statements yields the queries for a segment. The many exact terms of a common name share theirs.
func (c *condition) statements(segment int64) iter.Seq2[string, []any] {
	return func(yield func(string, []any) bool) {
		var exact []any
		for _, r := range c.ranges {
			if c.many() && r.from == r.to && strings.Contains(r.from, c.suffix) {
				exact = append(exact, r.from)
			} else if !yield(sqlTermBits, []any{segment, r.from, r.to, c.suffix}) {
				return
			}
		}
		for some := range slices.Chunk(exact, exactAtOnce) {
			if !yield(sqlExactBits, slices.Concat([]any{segment}, some, make([]any, exactAtOnce-len(some)))) {
				return
			}
		}
	}
}

// bits returns the orders of a segment for which a condition holds.
func (r *indexReader) bits(c *condition, segment int64) (*orderBits, error) {
	err := r.read(c, segment)
	r.effort += c.read[segment].effort
	return c.read[segment].bits, err
}

// readAhead reads a condition's next segments on a server. They double in number, so a long walk has few round trips.
func (r *indexReader) readAhead(c *condition, segment, direction int64) error {
	const most = 64
	if !r.tx.sql.SharesTrips() || c.read[segment].bits != nil {
		return nil
	}
	return r.tx.sql.ForAll(min(len(c.read)+1, most), func(i int) error {
		if next := segment + int64(i)*direction; 0 <= next && next <= r.Newest/segmentOrders {
			return r.read(c, next)
		}
		return nil
	})
}

// read gives a condition its answer for a segment, unless it has one.
func (r *indexReader) read(c *condition, segment int64) error {
	if c.read[segment].bits != nil {
		return nil
	}
	all, effort := new(orderBits), 0
	var queries []func() error
	for text, args := range c.statements(segment) {
		effort += seekEffort
		if text == sqlExactBits {
			effort += (exactAtOnce - 1) * seekEffort
		}
		queries = append(queries, func() error {
			var block, bits int64
			return r.tx.sql.Each(text, args, func(scan func(...any) error) error {
				err := scan(&block, &bits)
				all[block&(segmentBlocks-1)] |= bits
				effort++
				return err
			})
		})
	}
	if err := r.tx.Together(queries...); err != nil {
		return err
	}
	for number, terms := range r.backlogTerms(segment) {
		block := &all[termOf(number, "").block]
		*block &^= bitOf(number)
		if c.holds(terms) {
			*block |= bitOf(number)
		}
	}
	for _, number := range c.bought {
		if number > 0 && number/segmentOrders == segment {
			all[termOf(number, "").block] |= bitOf(number)
		}
	}
	c.read[segment] = segmentRead{all, effort}
	return nil
}

// common is bits for all conditions. One that leaves no order moves to the front, since it may spare the next
// segment the others. The many terms of a common name cost too much for that.
func (r *indexReader) common(conditions []*condition, segment int64) (all orderBits, err error) {
	for i, c := range conditions {
		bits, err := r.bits(c, segment)
		if err != nil {
			return all, err
		}
		if i == 0 {
			all = *bits
		}
		for block := range all {
			all[block] &= bits[block]
		}
		if all == (orderBits{}) {
			if !c.many() {
				copy(conditions[1:], conditions[:i])
				conditions[0] = c
			}
			break
		}
	}
	return all, nil
}

// The directions of a walk.
const toOlder, toNewer = -1, 1

// walk lists up to limit orders beyond a number for which all conditions hold. If there may be more, next is the number
// to go on from. That is also so when the walk has become too long.
func (r *indexReader) walk(conditions []*condition, beyond, direction int64, limit int) (numbers []int64, next int64, err error) {
	r.effort = 0
	slices.SortStableFunc(conditions, func(a, b *condition) int { return len(a.ranges) - len(b.ranges) })
	for n := beyond + direction; n > 0 && n <= r.Newest; {
		if r.effort > walkEffort {
			return numbers, n - direction, nil
		}
		segment := n / segmentOrders
		if err := r.readAhead(conditions[0], segment, direction); err != nil {
			return nil, 0, err
		}
		bits, err := r.common(conditions, segment)
		if err != nil {
			return nil, 0, err
		}
		if bits == (orderBits{}) { // on to the segment's last number in this direction
			n = segment*segmentOrders + max(0, direction)*(segmentOrders-1)
		}
		for ; n > 0 && n/segmentOrders == segment; n += direction {
			if bits[termOf(n, "").block]&bitOf(n) == 0 {
				continue
			}
			if len(numbers) == limit {
				return numbers, n - direction, nil
			}
			numbers = append(numbers, n)
		}
	}
	return numbers, 0, nil
}
