package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
)

// Plain work takes the write lock shared, on a session of its own, and commits in one round trip. It rests on the checks of the
// Writer: its session is on the Writer's server, and its commit checks that all which Begin has accepted still stands.

// Permit is what the Writer has last accepted. Plain work needs one.
type Permit struct {
	Timeline Timeline

	standing string // as Writer.standing
	session  string // the name of the Writer's session
	backend  string // and its sqlBackend
}

// plainState is what the plain sessions of a process share with its Writer.
type plainState struct {
	permit    atomic.Pointer[Permit]
	lastToken atomic.Int64
	tokens    int64 // those of this process follow this random number

	mu           sync.Mutex
	session      string        // of the Writer; "" from its loss until the next one has been compared
	acknowledged []plainCommit // nearly in the order of their commits
}

// plainCommit is a row of comanda_plain_commits.
type plainCommit struct{ seq, token int64 }

// tokensPerProcess lasts for decades.
const tokensPerProcess = 1 << 40

func (p *plainState) drawTokens() {
	p.tokens = rand.Int64N(1 << 62)
	p.lastToken.Store(p.tokens)
}

// Permit is nil until the Writer has committed on its present session, and after anything that it has checked has changed.
func (s *Server) Permit() *Permit { return s.plain.permit.Load() }

// permitPlainWork follows each commit of the Writer.
func (w *Writer) permitPlainWork() {
	p, damage := &w.server.plain, w.server.Damage()
	if !w.OptimisticAllowed() || w.seen.id == 0 || damage != (Damage{}) {
		p.permit.Store(nil)
		return
	}
	if known := p.permit.Load(); known != nil && known.standing == w.standing {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.session = w.name
	p.permit.Store(&Permit{Timeline: w.Timeline, standing: w.standing, session: w.name, backend: w.backend})
}

// revoke ends the plain work of the Writer's last session, and returns the commits that it has acknowledged.
func (p *plainState) revoke() []plainCommit {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.permit.Store(nil)
	p.session = ""
	return p.acknowledged
}

// remember is false if the Writer has left the permit's session, since it may then have looked for lost commits already.
func (p *plainState) remember(c plainCommit, session string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.session != session {
		return false
	}
	if len(p.acknowledged) == 2*remembered {
		p.acknowledged = slices.Clone(p.acknowledged[remembered:])
	}
	p.acknowledged = append(p.acknowledged, c)
	return true
}

// forget follows the record of a loss.
func (p *plainState) forget(lost []plainCommit) {
	isLost := map[plainCommit]bool{}
	for _, c := range lost {
		isLost[c] = true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.acknowledged = slices.DeleteFunc(p.acknowledged, func(c plainCommit) bool { return isLost[c] })
}

// PlainSession is for one goroutine at a time. It connects at its first use.
type PlainSession struct {
	*Conn
	server *Server
	beside string // the Writer's session, on whose server it is
}

// PlainSession returns a further one.
func (s *Server) PlainSession() *PlainSession {
	const settings = byIndex + `; ` + durableCommits + `; ` + writerSession + `; SET lock_timeout = '20ms'; SET comanda.plain = on`
	return &PlainSession{Conn: s.newConn(settings, s.writeTimeout()), server: s}
}

const (
	sqlBackend   = `pg_backend_pid() || ' ' || pg_postmaster_start_time()`
	sqlHasWriter = `SELECT 1 FROM pg_stat_activity WHERE pid || ' ' || pg_postmaster_start_time() = $1`
)

var errOtherServer = errors.New("the writer's session is not on this server")

// connectBeside makes sure that the session sees the history which the Writer has compared with its own memory.
func (s *PlainSession) connectBeside(ctx context.Context, permit *Permit) error {
	if s.connected() && s.beside == permit.session {
		return nil
	}
	_ = s.Close()
	s.beside = ""
	found, err := s.first(ctx, Statement{sqlHasWriter, []any{permit.backend}})
	if err != nil {
		return err
	}
	if found[0].Len() == 0 {
		return errOtherServer
	}
	s.beside = permit.session
	return nil
}

// CountChange is what plain work adds to the count of a type's done tickets, or to that of a workflow's runs in a state.
type CountChange struct {
	Name  string `json:"name"`
	State string `json:"state"`
	N     int64  `json:"n"`
}

// PlainOutcome is how a batch of plain work has ended.
type PlainOutcome struct {
	Results []Result // of its statements. After a Refused one, of those before it
	Wrote   bool
	Refused bool  // by the statement after the Results
	Token   int64 // of a commit that may have taken effect, for Writer.FindPlain
}

const (
	sqlPlainLock = `SELECT comanda_plain_lock()`
	// A batch that has changed nothing leaves no row, and so needs no sync.
	sqlPlainCommit = `INSERT INTO comanda_plain_commits (token, seq, names, states, counts)
	SELECT $3, nextval('comanda_numbers'), coalesce(array_agg(name), '{}'), array_agg(state), array_agg(n)
	FROM jsonb_to_recordset($4::text::jsonb) AS change (name text, state text, n bigint)
	HAVING CASE WHEN ` + standingBefore + `$2` + standingAfter + ` <> $1 THEN overtaken() ELSE pg_current_xact_id_if_assigned() IS NOT NULL END
	RETURNING seq`
)

// Commit runs statements under the shared lock as one transaction. After an error nothing was written, unless there is a Token.
func (s *PlainSession) Commit(ctx context.Context, permit *Permit, work []Statement, counts []CountChange) (PlainOutcome, error) {
	state := &s.server.plain
	if err := s.connectBeside(ctx, permit); err != nil {
		state.permit.CompareAndSwap(permit, nil)
		return PlainOutcome{}, err
	}
	token := state.lastToken.Add(1)
	changes, _ := json.Marshal(append([]CountChange{}, counts...)) // texts and numbers always can be
	end := Statement{sqlPlainCommit, []any{permit.standing, permit.session, token, string(changes)}}
	s.warned = false
	all, err := s.Send(ctx, slices.Concat([]Statement{{Text: sqlPlainLock}}, work, []Statement{end})...)
	switch {
	case err == nil && s.warned:
		return PlainOutcome{Token: token}, errUnconfirmed
	case err != nil && !s.connected():
		state.permit.CompareAndSwap(permit, nil)
		return PlainOutcome{Token: token}, err
	case err != nil && len(all) > 0 && len(all) <= len(work):
		return PlainOutcome{Results: all[1:], Refused: true}, err
	case err != nil: // the Writer looks into it
		state.permit.CompareAndSwap(permit, nil)
		return PlainOutcome{}, err
	}
	outcome, own := PlainOutcome{Results: all[1 : 1+len(work)]}, all[1+len(work)]
	if own.Len() == 0 {
		return outcome, nil
	}
	if !state.remember(plainCommit{seq: own.number(0), token: token}, permit.session) {
		return PlainOutcome{Token: token}, lost(errOtherServer)
	}
	outcome.Wrote = true
	s.server.announceWork(plainPayload)
	return outcome, nil
}

// A batch whose sender has lost its connection may still be on its way, or wait for the lock. A row with its token stops it.
const (
	sqlBarToken  = `INSERT INTO comanda_plain_commits (token, seq) VALUES ($1, nextval('comanda_numbers')) ON CONFLICT DO NOTHING`
	sqlFindPlain = `SELECT seq FROM comanda_plain_commits WHERE token = $1 AND names IS NOT NULL`
)

// FindPlain reports whether a plain commit has taken effect, and then has the results of reads. An error is of the kind Unknown.
func (w *Writer) FindPlain(ctx context.Context, token int64, reads []Statement) (isCommitted bool, results []Result, err error) {
	all, err := w.askUnderLock(ctx, func() []Statement {
		return append([]Statement{{sqlBarToken, []any{token}}, {sqlFindPlain, []any{token}}}, reads...)
	})
	if err != nil {
		return false, nil, failure{fmt.Errorf("the outcome of a commit is unknown: %w", err), Unknown}
	}
	if all[1].Len() == 0 {
		return false, nil, nil
	}
	if w.Unsettled() || w.server.Damage().LostCommits > 0 { // its rows would have tickets sent
		return false, nil, failure{errors.New("the database has failed over since the commit, and may have lost later ones"), Unknown}
	}
	state := &w.server.plain
	state.mu.Lock()
	defer state.mu.Unlock()
	state.acknowledged = append(state.acknowledged, plainCommit{seq: all[1].number(0), token: token})
	return true, all[2 : 2+len(reads)], nil
}

const (
	// plainKept is for how many sequence numbers a row of comanda_plain_commits stays.
	plainKept     = `1000000`
	plainHorizon  = `(SELECT value FROM sequence) - ` + plainKept
	sqlLacksPlain = `SELECT seq, token FROM jsonb_to_recordset($1::text::jsonb) AS own (seq bigint, token bigint)
	WHERE seq >= ` + plainHorizon + ` AND (SELECT 1 FROM comanda_plain_commits WHERE token = own.token AND names IS NOT NULL) IS NULL`
	// The row that ends the last fold stays.
	sqlTrimPlain = `DELETE FROM comanda_plain_commits WHERE seq < least((SELECT min(seq) FROM comanda_plain_commits) + 100000, ` + plainHorizon + `,
	coalesce((SELECT seq FROM comanda_plain_commits WHERE ends_fold ORDER BY seq DESC LIMIT 1), 0))`
)

// lostPlain returns those of some commits that the database lacks. It lacks all from some point on, so the search begins at the end.
func (w *Writer) lostPlain(ctx context.Context, commits []plainCommit) (gone []plainCommit, err error) {
	const atOnce = 1000 // far more than can overtake each other
	for len(commits) > 0 {
		var asked []map[string]int64
		rest := max(0, len(commits)-atOnce)
		for _, c := range commits[rest:] {
			asked = append(asked, map[string]int64{"seq": c.seq, "token": c.token})
		}
		text, _ := json.Marshal(asked) // numbers always can be
		lacking, err := w.one(ctx, sqlLacksPlain, string(text))
		if err != nil {
			return nil, err
		}
		if lacking.Len() == 0 {
			break
		}
		for _, row := range lacking.rows {
			gone = append(gone, plainCommit{seq: row[0].(int64), token: row[1].(int64)})
		}
		commits = commits[:rest]
	}
	return gone, nil
}
