package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"comanda/schema"
)

// Config are the settings of a Server. All are required.
type Config struct {
	URL         string
	Steps       []schema.Step
	Serves      bool          // false for a command, which neither migrates nor watches heartbeats
	NoMigrate   bool          // it only creates the schema
	RemakeEmpty bool          // see remake
	Durable     bool          // false lets tests use a server that does not sync
	BusyTimeout time.Duration // how long a write waits for the lock, or for the outcome of its COMMIT
	Heartbeat   time.Duration // the pause between two beats
	Uptime      func() int64  // this machine's monotonic clock in milliseconds
	Log         *slog.Logger
}

// Server is one process's use of a database. Apart from its Writer, it is safe for concurrent use.
type Server struct {
	Writer       *Writer
	FoundVersion int // of the schema before Open migrated it; 0 for an empty database

	name    string // random; by it the process knows its own notifications
	config  Config
	address address
	aside   *Conn // for heartbeats, the clock and notes: one round trip each, outside the write lock
	notes   Together[*note]
	clock   clock
	hearts  hearts
	plans   plans
	plain   plainState
	damage  atomic.Pointer[Damage]
	stop    context.CancelFunc
	running sync.WaitGroup

	nearFor               atomic.Int64 // see IsNear
	workedAt              atomic.Int64 // the uptime at this process's last commit of work, or 0
	loggedLoss            atomic.Int64 // in commits
	ownCommit, seenCommit atomic.Int64 // the newest ids in commits that the Writer has made and seen
}

// The settings of sessions. A role or a database may have other defaults for any of them.
const (
	everySession = `SET bytea_output = hex; SET standard_conforming_strings = on; SET jit = off; SET client_min_messages = warning;
	SET default_transaction_isolation = 'read committed'; SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 3`

	// The store's statements are written for an index each. A plan that was made while a table was small would scan it.
	// Before PostgreSQL 18 a sequential scan then costs 10^10, and all plans that have one seem equally good. So a statement
	// that reads a large table must have an index condition on each of its small tables too.
	// A bitmap scan never clears the entries of finished tickets: cheap random reads leave it to conditions with OR.
	// Without hashing, IN, UNION and GROUP BY yield their rows sorted, as SQLite's do.
	byIndex = `SET enable_seqscan = off; SET random_page_cost = 1; SET enable_hashjoin = off; SET enable_mergejoin = off; SET enable_hashagg = off;
	SET plan_cache_mode = force_generic_plan; SET max_parallel_workers_per_gather = 0`
	anyPlan = `SET LOCAL enable_seqscan = on; SET LOCAL enable_hashjoin = on; SET LOCAL enable_mergejoin = on; SET LOCAL enable_hashagg = on`
)

// Open connects, checks the server and brings the schema up to date. Several processes may do so at once. An error of
// the kinds Away and Refused is a sentence that says what to do.
func Open(ctx context.Context, config Config) (*Server, error) {
	a, err := parseAddress(config.URL)
	if err != nil {
		return nil, err
	}
	s := &Server{name: rand.Text(), config: config, address: a, clock: clock{uptime: config.Uptime}, stop: func() {}}
	s.hearts = hearts{own: map[string]bool{}, seen: map[string]heart{}, onDeath: func() {}}
	s.aside = s.newConn(`SET synchronous_commit = local; SET lock_timeout = '1s'`, connectWithin)
	s.Writer = s.newWriter()
	s.plain.drawTokens()
	for _, step := range []func(context.Context) error{s.admit, s.migrate, s.refresh} {
		if err := step(ctx); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	s.followUpgrade(ctx)
	ctx, s.stop = context.WithCancel(context.Background())
	s.running.Go(func() { s.keepBeating(ctx) })
	return s, nil
}

func (s *Server) newConn(settings string, timeout time.Duration) *Conn {
	return &Conn{address: s.address, settings: everySession + "; " + settings, timeout: timeout, plans: &s.plans}
}

// String is the database's URL without secrets.
func (s *Server) String() string { return s.address.String() }

// Close ends the heartbeat and the sessions, except those of readers.
func (s *Server) Close() error {
	s.stop()
	s.running.Wait() // the last checks need the heartbeat's session
	s.Writer.compareAtLast()
	var unconfirmed error
	if !s.config.Serves {
		unconfirmed = s.AwaitWitnesses(context.Background(), "")
	}
	return errors.Join(unconfirmed, s.aside.Close(), s.Writer.Close())
}

const sqlSyncs = `current_setting('fsync') = 'on' AND current_setting('full_page_writes') = 'on'`

const adviceSyncs = "has fsync or full_page_writes off, so a power cut could lose acknowledged orders: switch both on in postgresql.conf. " +
	"If it is a hosted service whose own storage makes commits durable, such as Neon, add the parameter " + TrustStorage + " to its address"

// TrustsStorage reports whether the address has [TrustStorage].
func (s *Server) TrustsStorage() bool { return s.address.trustsStorage }

// mustSync reports whether the server is refused without fsync and full_page_writes. Storage that makes commits durable
// by itself tears no pages either, so such services switch both off.
func (s *Server) mustSync() bool { return s.config.Durable && !s.TrustsStorage() }

// admit checks the server on a session without settings, which a pooler would hand to other clients.
func (s *Server) admit(ctx context.Context) error {
	c, err := s.address.connect(ctx, nil)
	if err != nil {
		return s.address.connectError(err)
	}
	ctx, cancel := context.WithTimeout(ctx, 3*s.address.config.ConnectTimeout)
	defer cancel()
	defer c.Close(ctx)
	for _, need := range []struct{ holds, otherwise string }{
		{`current_setting('server_version_num')::int >= 150000`, "is older than PostgreSQL 15: upgrade the server"},
		{`current_setting('server_encoding') = 'UTF8'`, "does not store UTF-8: make a database with `createdb --encoding UTF8 --template template0`"},
		{`current_setting('transaction_read_only') = 'off'`, "is read-only: switch default_transaction_read_only off for this role"},
		{sqlSyncs + ` OR NOT ` + strconv.FormatBool(s.mustSync()), adviceSyncs},
	} {
		if holds, err := oneText(ctx, c, `SELECT `+need.holds); err != nil {
			return s.address.connectError(err)
		} else if holds != "t" {
			return refuse("%s %s", s, need.otherwise)
		}
	}
	if set, _ := oneText(ctx, c, `SHOW synchronous_commit`); set == "off" || set == "local" || set == "remote_write" {
		s.config.Log.Warn("synchronous_commit is " + set + " for this role, which could lose acknowledged orders. comanda overrules that in its own sessions: " +
			"set it to on for other programs that write to these tables")
	}
	return s.checkPooler(ctx, c)
}

// checkPooler refuses a pooler that shares sessions between its clients. Behind one, a client meets another server
// process once a second client has taken the first, or both meet the same.
func (s *Server) checkPooler(ctx context.Context, c *pgconn.PgConn) error {
	const sqlProcess = `SELECT pg_backend_pid()`
	before, err := oneText(ctx, c, sqlProcess)
	if err != nil || before == strconv.Itoa(int(c.PID())) { // a pooler makes that number up
		return err
	}
	other, err := s.address.connect(ctx, nil)
	if err != nil {
		return s.address.connectError(err)
	}
	defer other.Close(ctx)
	for range 3 {
		others, otherErr := oneText(ctx, other, sqlProcess)
		own, err := oneText(ctx, c, sqlProcess)
		if err = errors.Join(err, otherErr); err != nil {
			return s.address.connectError(err)
		}
		if own != before || others == before {
			return s.address.pooled(Refused)
		}
	}
	return nil
}
