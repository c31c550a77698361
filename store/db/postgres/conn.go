package postgres

import (
	"bytes"
	"context"
	"crypto/rand"
	"database/sql/driver"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// Conn is one session with its prepared statements. A lost session is replaced only by connect, before a transaction.
// Otherwise the rest of a transaction would commit statement by statement.
type Conn struct {
	address  address
	settings string        // SQL that each new session runs
	timeout  time.Duration // for an answer, after which the session is given up; 0 is no limit
	onLost   func()        // is called when a statement finds that the session has ended; it may be nil

	mu       sync.Mutex
	session  *pgconn.PgConn
	name     string // of the session, random: a pooler that swaps sessions must not have another client's statement run
	schema   string // the session's search_path; see findSchema
	prepared map[signature]*pgconn.StatementDescription
	changed  bool    // a statement has changed a row
	warned   bool    // the server has sent a warning
	answered *Result // see Answer

	keepLines bool // results get their lines

	plans      *plans // nil for a Client
	generation int64  // of the session's plans
}

type signature struct{ text, types string }

// Statement is SQL with its arguments.
type Statement struct {
	Text string
	Args []any
}

// Result is the whole answer to a statement.
type Result struct {
	columns []string
	rows    [][]driver.Value
	lines   []string // the rows as recordText has them, in an optimistic transaction
	Changed int64    // rows
}

// number returns a value of the first row, or 0.
func (r Result) number(column int) (n int64) {
	if len(r.rows) > 0 {
		n, _ = r.rows[0][column].(int64)
	}
	return n
}

// text returns a value of the first row, or "".
func (r Result) text(column int) (s string) {
	if len(r.rows) > 0 {
		s, _ = r.rows[0][column].(string)
	}
	return s
}

var errNoSession = errors.New("the session has ended")

func (c *Conn) connected() bool { return c.session != nil && !c.session.IsClosed() }

// connect makes a session if there is none.
func (c *Conn) connect(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.connected() {
		return nil
	}
	session, err := c.address.connect(ctx, func(_ *pgconn.PgConn, n *pgconn.Notice) { c.warned = c.warned || n.SeverityUnlocalized == "WARNING" })
	if err != nil {
		return c.address.connectError(err)
	}
	c.name = rand.Text()[:10]
	ctx, cancel := context.WithTimeout(ctx, c.address.config.ConnectTimeout)
	defer cancel()
	if err := c.setUp(ctx, session); err != nil {
		_ = session.Close(ctx)
		return c.address.connectError(err)
	}
	c.session, c.prepared = session, map[signature]*pgconn.StatementDescription{}
	return nil
}

// setUp gives a new session its settings and its schema.
func (c *Conn) setUp(ctx context.Context, session *pgconn.PgConn) (err error) {
	c.schema, err = c.address.findSchema(ctx, session)
	if err != nil {
		return err
	}
	settings := c.settings + `; SET comanda.session = '` + c.name + `'`
	if c.schema != "" {
		settings += `; SET search_path = ` + quoteName(c.schema)
	}
	return session.Exec(ctx, settings).Close()
}

// use runs fn on the session, and tells a lost session from an error of the statement.
func (c *Conn) use(fn func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.connected() {
		return lost(errNoSession)
	}
	began := time.Now()
	if c.timeout > 0 {
		socket := c.session.Conn()
		defer time.AfterFunc(c.timeout, func() { _ = socket.Close() }).Stop()
	}
	err := fn()
	if !c.connected() && c.onLost != nil {
		c.onLost()
	}
	switch {
	case err == nil:
	case !c.connected() && c.timeout > 0 && time.Since(began) >= c.timeout:
		return failure{errSilent, Lost}
	case !c.connected():
		return lost(err)
	case sqlState(err) == "26000": // no such prepared statement
		c.end()
		return c.address.pooled(Away)
	case outdated(err):
		c.end()
		return failure{err, Lost}
	}
	return err
}

// Send runs statements in their order, in one round trip once they are prepared. After an error it returns the results
// of the statements before the one that failed.
func (c *Conn) Send(ctx context.Context, all ...Statement) (results []Result, err error) {
	err = c.use(func() error {
		if err := c.dropOldPlans(ctx); err != nil {
			return err
		}
		var batch pgconn.Batch
		for _, s := range all {
			p, err := encode(s.Args)
			if err != nil {
				return err
			}
			statement, err := c.prepare(ctx, s.Text, p.types)
			if err != nil {
				return err
			}
			batch.ExecStatement(statement, p.values, p.formats, nil) // ExecPrepared would have the columns described each time
		}
		results, err = c.readAll(c.session.ExecBatch(ctx, &batch))
		return err
	})
	return results, err
}

func (c *Conn) prepare(ctx context.Context, text string, types []rune) (*pgconn.StatementDescription, error) {
	key := signature{text, string(types)}
	if statement := c.prepared[key]; statement != nil {
		return statement, nil
	}
	name, ids := c.name+strconv.Itoa(len(c.prepared)), make([]uint32, len(types))
	for i, t := range types {
		ids[i] = uint32(t)
	}
	statement, err := c.session.Prepare(ctx, name, Text(text), ids)
	if err != nil {
		if ctx.Err() != nil { // the name may be taken now
			_ = c.session.Close(ctx)
		}
		return nil, err
	}
	c.prepared[key] = statement
	return statement, nil
}

func (c *Conn) readAll(answers *pgconn.MultiResultReader) (all []Result, err error) {
	for answers.NextResult() {
		reader := answers.ResultReader()
		r := Result{columns: columnNames(reader)}
		for reader.NextRow() {
			r.rows = append(r.rows, decodeRow(reader))
			if c.keepLines {
				r.lines = append(r.lines, recordText(reader.Values()))
			}
		}
		tag, err := reader.Close()
		if err != nil {
			_ = answers.Close()
			return all, err
		}
		if !tag.Select() {
			r.Changed = tag.RowsAffected()
		}
		c.changed = c.changed || r.Changed > 0
		all = append(all, r)
	}
	return all, answers.Close()
}

// one sends one statement.
func (c *Conn) one(ctx context.Context, text string, args ...any) (Result, error) {
	all, err := c.Send(ctx, Statement{text, args})
	if err != nil || len(all) == 0 {
		return Result{}, err
	}
	return all[0], nil
}

// first is Send outside a transaction, for statements that may be repeated. It replaces a session that has ended unnoticed.
func (c *Conn) first(ctx context.Context, all ...Statement) (results []Result, err error) {
	for range 2 {
		if err = c.connect(ctx); err == nil {
			results, err = c.Send(ctx, all...)
		}
		if errors.Is(err, errSilent) { // the caller's time is up
			return nil, failure{err, Away}
		}
		if FaultOf(err) != Lost {
			break
		}
		c.Rollback()
	}
	return results, err
}

// script runs any number of statements without arguments, and returns the last one's result.
func (c *Conn) script(ctx context.Context, text string) (last Result, err error) {
	err = c.use(func() error {
		all, err := c.readAll(c.session.Exec(ctx, Text(text)))
		if len(all) > 0 {
			last = all[len(all)-1]
		}
		return err
	})
	return last, err
}

// Rollback ends the transaction, if there is one, or else the session.
func (c *Conn) Rollback() {
	err := c.use(func() error {
		if c.session.TxStatus() == 'I' {
			return nil
		}
		socket := c.session.Conn()
		defer time.AfterFunc(connectWithin, func() { _ = socket.Close() }).Stop()
		return c.session.Exec(context.Background(), `ROLLBACK`).Close()
	})
	if err != nil {
		_ = c.Close()
	}
}

// Close ends the session.
func (c *Conn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.end()
	return nil
}

func (c *Conn) end() {
	if c.connected() {
		_ = c.session.Conn().SetDeadline(time.Now().Add(time.Second))
		_ = c.session.Close(context.Background()) // the server rolls back either way
	}
}

// Copy adds rows to "table (columns)". Unlike an argument, a text that is not Storable is an error.
// The format is COPY's binary one: https://www.postgresql.org/docs/15/sql-copy.html.
func (c *Conn) Copy(ctx context.Context, into string, rows [][]any) error {
	wire := binary.BigEndian
	data := wire.AppendUint64([]byte("PGCOPY\n\xff\r\n\x00"), 0)
	for _, row := range rows {
		data = wire.AppendUint16(data, uint16(len(row)))
		for _, value := range row {
			switch v := value.(type) {
			case nil:
				data = wire.AppendUint32(data, math.MaxUint32)
			case int64:
				data = wire.AppendUint64(wire.AppendUint32(data, 8), uint64(v))
			case string:
				data = append(wire.AppendUint32(data, uint32(len(v))), v...)
			case []byte:
				data = append(wire.AppendUint32(data, uint32(len(v))), v...)
			default:
				return fmt.Errorf("no column holds a %T", v)
			}
		}
	}
	data = wire.AppendUint16(data, math.MaxUint16)
	return c.use(func() error {
		_, err := c.session.CopyFrom(ctx, bytes.NewReader(data), `COPY `+into+` FROM STDIN (FORMAT binary)`)
		if e, is := errors.AsType[*pgconn.PgError](err); is {
			return fmt.Errorf("%w, at %s", err, e.Where)
		}
		return err
	})
}
