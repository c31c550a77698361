package growth

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"comanda/store/pgtest"
	"comanda/store/storetest"
	"comanda/store/testrun"
)

// The small sizes; the large ones are ten times these. A round has 7 orders and some 17 tickets.
const (
	fewRounds    = 50
	fewScheduled = 200
)

// No statement of an order, a sale, a send or a page touches more pages because the tables have grown.
func TestNoStatementGrows(t *testing.T) {
	testrun.Slow(t, "thousands of orders")
	pgtest.FileOnly(t, "its page cache")
	traceFiles()
	t.Run("own stock", func(t *testing.T) {
		compareSizes(newShop(t, storetest.File(t, "shop.db"), false), fileMeter, true, func() {})
	})
	t.Run("a warehouse", func(t *testing.T) {
		compareSizes(newShop(t, storetest.File(t, "shop.db"), true), fileMeter, false, func() {})
	})
}

// The same holds on PostgreSQL, with statistics and without. The test needs a server of its own for pg_stat_statements,
// and so that autovacuum changes no plan at a moment of its choice. Pages are compared only with statistics.
func TestNoStatementGrowsOnPostgres(t *testing.T) {
	pgtest.Long(t)
	for _, c := range []struct {
		name                   string
		analysed, hasWarehouse bool
	}{{"never analysed", false, true}, {"analysed", true, false}} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			server := pgtest.Server(t, "shared_preload_libraries=pg_stat_statements", "autovacuum=off", "fsync=off")
			s := newShop(t, server.URL()+"?trust_storage=on", c.hasWarehouse)
			compareSizes(s, serverMeter(s), c.analysed, func() {
				s.exec(`VACUUM FULL ticket_counts`) // the copies were counted in a few large transactions
				if c.analysed {
					s.exec(`ANALYZE`)
				}
			})
		})
	}
}

// compareSizes measures a shop at both sizes. grown is called after each growth.
func compareSizes(s *shop, measure meter, withPages bool, grown func()) {
	round := s.newRound()
	for _, j := range journeys {
		s.travel(j, round)
	}
	h := newHistory(s)
	restart := func() { // so that the plans are made for this size
		s.stop()
		grown()
		s.start()
	}
	h.growTo(fewRounds)
	s.schedule(1, fewScheduled)
	restart()
	var smallPages samples
	if withPages {
		smallPages = s.measurePages(measure)
	}
	smallJourneys := s.measureJourneys(measure)

	h.growTo(10 * fewRounds)
	if withPages {
		restart()
		s.compare(smallPages, s.measurePages(measure))
	}
	// Pages count the unfinished tickets, so these grow last.
	s.schedule(fewScheduled+1, 10*fewScheduled)
	restart()
	s.compare(smallJourneys, s.measureJourneys(measure))
}

// knownToGrow has a piece of each statement that does grow. None belongs to an order, a sale or a send.
var knownToGrow = []string{
	`ORDER BY coalesce(nullif(c.name_fold, `,       // the list of customers has no index in its order
	`SELECT customer_id, name_fold FROM customers`, // a search looks for a word anywhere in the customers' names
	`FROM deliveries GROUP BY source, state`,       // the page of sources counts all messages
}

// samples are the costs of each journey or page, each measured twice.
type samples map[string][]map[string]cost

func (s *shop) measureJourneys(measure meter) samples {
	all := samples{}
	for range 2 {
		round := s.newRound()
		for _, j := range journeys {
			all[j.name] = append(all[j.name], measure(func() { s.travel(j, round) }))
		}
	}
	return all
}

func (s *shop) measurePages(measure meter) samples {
	all := samples{}
	for range 2 {
		for _, path := range pages {
			all[path] = append(all[path], measure(func() { s.call(http.MethodGet, path, "") }))
		}
	}
	return all
}

// compare reports each statement that has grown in both samples of some work. One sample may hold a split of a page, or
// a background job.
func (s *shop) compare(small, large samples) {
	// A job may meet the same journey at one size and another at the other, so all samples tell what a call may cost.
	usual := map[string]int64{}
	for _, both := range small {
		for _, sample := range both {
			for text, c := range sample {
				usual[text] = max(usual[text], c.each())
			}
		}
	}
	if len(usual) < 50 || slices.Max(slices.Collect(maps.Values(usual))) == 0 {
		s.t.Fatalf("the meter has seen no pages, or only %d statements", len(usual))
	}
	reported := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(large)) {
		for text, c := range large[name][1] {
			_, isComparable := usual[text] // a job may not have run at all before
			isKnown := slices.ContainsFunc(knownToGrow, func(piece string) bool { return strings.Contains(text, piece) })
			if isKnown {
				continue
			}
			inAll := max(small[name][0][text].pages, small[name][1][text].pages)
			hasGrown := func(c cost) bool {
				// A tree gains a level, which may double the pages. The second term finds a loop over small pieces.
				return (isComparable && c.each() > 3*usual[text]+10) || c.pages > 4*inAll+1000
			}
			if hasGrown(c) && hasGrown(large[name][0][text]) && !reported[text] {
				reported[text] = true
				s.t.Errorf("%s: %d pages in %d calls, and at a tenth of the size %d a call:\n%s", name, c.pages, c.calls, usual[text], brief(text))
			}
		}
	}
}
