//go:build integration

package growth

import (
	"database/sql"
	"maps"
	"reflect"
	"strings"
	"sync"
	"unsafe"

	"comanda/store/db"

	"modernc.org/libc"
	"modernc.org/sqlite"
	sqlitelib "modernc.org/sqlite/lib"
)

// cost is how often a statement has run, how many pages it has touched in all, cached or not, and how often SQLite has
// prepared it again.
type cost struct{ calls, pages, reprepared int64 }

func (c cost) each() int64 { return c.pages / max(c.calls, 1) }

// meter returns the costs of the statements that ended during work, by their texts.
type meter func(work func()) map[string]cost

// serverMeter reads pg_stat_statements. A statement's pages include those of its triggers and functions.
func serverMeter(s *shop) meter {
	s.exec(`CREATE EXTENSION pg_stat_statements`)
	// The server words a statement differently if it was prepared during the work, so each keeps its first text.
	texts := map[int64]string{}
	return func(work func()) map[string]cost {
		s.exec(`SELECT pg_stat_statements_reset()`)
		work()
		rows, err := s.client.Query(own(`SELECT queryid, query, calls, shared_blks_hit + shared_blks_read FROM pg_stat_statements`))
		s.must(err)
		defer rows.Close()
		costs := map[string]cost{}
		for rows.Next() {
			var id int64
			var text string
			var c cost
			s.must(rows.Scan(&id, &text, &c.calls, &c.pages))
			if texts[id] == "" {
				texts[id] = text
			}
			add(costs, texts[id], c)
		}
		s.must(rows.Err())
		return costs
	}
}

func add(costs map[string]cost, text string, c cost) {
	if !strings.Contains(text, ownMark) {
		costs[text] = cost{costs[text].calls + c.calls, costs[text].pages + c.pages, costs[text].reprepared + c.reprepared}
	}
}

// onFiles has the costs of all SQLite connections of this process, so the tests that read it are not parallel.
var onFiles = struct {
	sync.Mutex
	costs map[string]cost
}{costs: map[string]cost{}}

func fileMeter(work func()) map[string]cost {
	onFiles.Lock()
	clear(onFiles.costs)
	onFiles.Unlock()
	work()
	onFiles.Lock()
	defer onFiles.Unlock()
	return maps.Clone(onFiles.costs)
}

// traceFiles has each later connection call statementEnded.
var traceFiles = sync.OnceFunc(func() {
	trace := func(conn sqlite.ExecQuerierContext, _ string) error {
		handle := uintptr(reflect.ValueOf(conn).Elem().FieldByName("db").Uint())
		tls := libc.NewTLS()
		defer tls.Close()
		callback := statementEnded // the translated C takes the word of a func value for a function pointer
		sqlitelib.Xsqlite3_trace_v2(tls, handle, sqlitelib.SQLITE_TRACE_PROFILE, *(*uintptr)(unsafe.Pointer(&callback)), handle)
		return nil
	}
	sqlite.RegisterConnectionHook(trace)
	pool, _ := sql.Open(db.DriverName, "") // it only fails for an unknown driver
	defer pool.Close()
	pool.Driver().(*sqlite.Driver).RegisterConnectionHook(trace)
})

// statementEnded charges a statement with the pages that its connection has asked its cache for since the one before.
func statementEnded(tls *libc.TLS, _ uint32, handle, statement, _ uintptr) int32 {
	const twoInts, reset = 8, 1
	counts := tls.Alloc(twoInts)
	defer tls.Free(twoInts)
	c := cost{calls: 1}
	c.reprepared = int64(sqlitelib.Xsqlite3_stmt_status(tls, statement, sqlitelib.SQLITE_STMTSTATUS_REPREPARE, reset))
	for _, counter := range []int32{sqlitelib.SQLITE_DBSTATUS_CACHE_HIT, sqlitelib.SQLITE_DBSTATUS_CACHE_MISS} {
		sqlitelib.Xsqlite3_db_status(tls, handle, counter, counts, counts+4, reset)
		c.pages += int64(libc.AtomicLoadPInt32(counts))
	}
	onFiles.Lock()
	defer onFiles.Unlock()
	add(onFiles.costs, libc.GoString(sqlitelib.Xsqlite3_sql(tls, statement)), c)
	return 0
}
