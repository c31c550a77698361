//go:build integration

package growth

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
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
		s := newShop(t, storetest.File(t, "shop.db"), false)
		compareSizes(s, fileMeter, pages, s.restart)
	})
	t.Run("a warehouse", func(t *testing.T) {
		s := newShop(t, storetest.File(t, "shop.db"), true)
		compareSizes(s, fileMeter, nil, s.restart)
	})
}

// The same holds on PostgreSQL, with fresh plans from statistics, and in a program that has run since the tables were
// empty and without any. The test needs a server of its own for pg_stat_statements, and so that autovacuum changes no plan
// at a moment of its choice.
func TestNoStatementGrowsOnPostgres(t *testing.T) {
	pgtest.Long(t)
	open := func(t *testing.T, hasWarehouse bool) *shop {
		server := pgtest.Server(t, "shared_preload_libraries=pg_stat_statements", "autovacuum=off", "fsync=off")
		return newShop(t, server.URL()+"?trust_storage=on", hasWarehouse)
	}
	t.Run("never analysed", func(t *testing.T) {
		t.Parallel()
		s := open(t, true)
		compareSizes(s, serverMeter(s), pages, func() {
			s.packRows()
			s.awaitHeartbeat()
		})
	})
	t.Run("analysed", func(t *testing.T) {
		t.Parallel()
		s := open(t, false)
		compareSizes(s, serverMeter(s), pages, func() {
			s.packRows()
			s.exec(`ANALYZE`)
			s.restart()
		})
	})
}

// packRows takes two differences between the sizes away that do not go on growing. It makes no statistics.
func (s *shop) packRows() {
	// The copies are counted in a few large transactions, which leave dead rows.
	s.exec(`VACUUM FULL ticket_counts`)
	// A term has at most 64 rows in a segment of 4,096 orders, each on a page of its own. Neither size fills a segment.
	s.exec(`CLUSTER index_terms USING index_terms_pkey`)
}

// compareSizes measures a shop's journeys and these pages at both sizes. grown is called after each growth.
func compareSizes(s *shop, measure meter, paths []string, grown func()) {
	round := s.newRound()
	for _, j := range journeys {
		s.travel(j, round)
	}
	s.measurePages(measure, paths) // so that the sessions have plans from nearly empty tables
	h := newHistory(s)
	h.growTo(fewRounds)
	s.schedule(1, fewScheduled)
	grown()
	smallJourneys := s.measureJourneys(measure)
	s.awaitIndex()
	smallPages := s.measurePages(measure, paths) // after the journeys, so that today has the same sales at both sizes

	h.growTo(10 * fewRounds)
	if len(paths) > 0 {
		grown()
		s.compare(smallPages, s.measurePages(measure, paths))
	}
	// Most pages count the unfinished tickets, so these grow last. The first page stops counting early.
	var home []string
	if len(paths) > 0 {
		home = []string{"/"}
	}
	maps.Copy(smallJourneys, s.measurePages(measure, home))
	s.schedule(fewScheduled+1, 10*fewScheduled)
	grown()
	// A session's first call of a function reads the catalogue, and a page may meet a new session several times in a row.
	large := samples{}
	for range 4 {
		for path, both := range s.measurePages(measure, home) {
			large[path] = append(large[path], both...)
		}
	}
	// An effect's chart reads its newest tickets up to a limit, which lies above both sizes.
	isOfChart := func(text string, _ cost) bool {
		return strings.Contains(text, "id, status, coalesce(processed_at, created_at) FROM outbox")
	}
	for _, sample := range large["/"] {
		maps.DeleteFunc(sample, isOfChart)
	}
	maps.Copy(large, s.measureJourneys(measure))
	s.compare(smallJourneys, large)
}

// samples are the costs of each journey or page, each measured at least twice.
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

func (s *shop) measurePages(measure meter, paths []string) samples {
	all := samples{}
	for range 2 {
		for _, path := range paths {
			all[path] = append(all[path], measure(func() { s.call(http.MethodGet, path, "") }))
		}
	}
	return all
}

// compare reports each statement that has grown in all samples of some work. One sample may hold a split of a page, or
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
			inAll := max(small[name][0][text].pages, small[name][1][text].pages)
			hasGrown := func(c cost) bool {
				// A tree gains a level, which may double the pages. The second term finds a loop over small pieces.
				return (isComparable && c.each() > 3*usual[text]+10) || c.pages > 4*inAll+1000
			}
			wasOnceCheap := slices.ContainsFunc(large[name], func(sample map[string]cost) bool { return !hasGrown(sample[text]) })
			if !wasOnceCheap && !reported[text] {
				reported[text] = true
				s.t.Errorf("%s: %d pages in %d calls, and at a tenth of the size %d a call:\n%s", name, c.pages, c.calls, usual[text], brief(text))
			}
		}
	}
}
