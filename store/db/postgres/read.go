package postgres

import (
	"cmp"
	"context"
)

// Reader returns a connection that only reads. Its session is made at its first use.
func (s *Server) Reader() *Conn {
	return s.newConn(byIndex+`; SET default_transaction_read_only = on`, 0)
}

// OwnReader returns a connected reader for an examination of whole tables.
func (s *Server) OwnReader(ctx context.Context) (*Conn, error) {
	c := s.Reader()
	return c, c.connect(ctx)
}

const (
	sqlBeginRead = `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY`
	sqlVersions  = `SELECT oldest, version FROM writer WHERE id = 1`
)

// Versions are the first and the last schema version of the programs that may use the database.
type Versions struct{ Oldest, Newest int }

func versionsIn(r Result) Versions { return Versions{int(r.number(0)), int(r.number(1))} }

// BeginRead takes a snapshot, and runs the first statements on it. From then on the transaction can't be made to write.
func (c *Conn) BeginRead(ctx context.Context, first ...Statement) (Versions, []Result, error) {
	c.answered = nil // of a read that was cut short
	all, err := c.first(ctx, append([]Statement{{Text: sqlBeginRead}, {Text: sqlVersions}}, first...)...)
	if err != nil {
		c.Rollback()
		return Versions{}, nil, err
	}
	return versionsIn(all[1]), all[2:], nil
}

// Len is the number of rows.
func (r Result) Len() int { return len(r.rows) }

// CheckQuery refuses a statement that gives no rows, without running it. A read-only transaction allows some that act,
// such as ANALYZE, LOCK, DO and COPY.
func (c *Conn) CheckQuery(ctx context.Context, text string) error {
	return c.use(func() error {
		described, err := c.session.Prepare(ctx, "", Text(text), nil)
		if isSeveral(err) {
			return refuse("more than one statement was given: ask them one at a time")
		}
		if err == nil && len(described.Fields) == 0 {
			return refuse("only queries that read are allowed here")
		}
		return err
	})
}

// Stream runs one query in the open transaction, with the planner's usual freedom, and hands its rows on as they come.
func (c *Conn) Stream(ctx context.Context, s Statement, head func([]string) error, row func([]any) error) error {
	p, err := encode(s.Args)
	if err == nil {
		_, err = c.script(ctx, anyPlan)
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return c.use(func() (err error) {
		reader := c.session.ExecParams(ctx, Text(s.Text), p.values, nil, p.formats, nil)
		names, more := columnNames(reader), reader.NextRow()
		if !more {
			if _, err := reader.Close(); err != nil {
				return err
			}
		}
		for err = head(names); err == nil && more; more = err == nil && reader.NextRow() {
			values := make([]any, len(names))
			for i, v := range decodeRow(reader) {
				values[i] = v
			}
			err = row(values)
		}
		if err != nil {
			cancel()
		}
		_, closeErr := reader.Close()
		return cmp.Or(err, closeErr)
	})
}
