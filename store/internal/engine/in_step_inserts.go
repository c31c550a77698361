package engine

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"comanda/store/internal/engine/postgres"
)

// PostgreSQL reads a table's checks anew for each INSERT, which costs more than its row. So equal inserts that follow each
// other in a step go as one. That one has no ON CONFLICT: at a conflict the group fails, and its members run alone.

// Insert is Exec for `INSERT INTO … VALUES (…), (…) ON CONFLICT … DO NOTHING`, where a conflict is rare.
func (tx *Tx) Insert(text string, args ...any) (int64, error) {
	if s := tx.stepping; s != nil {
		s.inserts = true
		defer func() { s.inserts = false }()
	}
	return tx.Exec(text, args...)
}

// sendStep sends the members' statements at once, and gives each member its result.
func (tx *Tx) sendStep(asking []*stepper) error {
	var statements []postgres.Statement
	var sharing [][]*stepper
	for len(asking) > 0 {
		n := equalInserts(asking)
		statements, sharing, asking = append(statements, tx.conn.joined(asking[:n])), append(sharing, asking[:n]), asking[n:]
	}
	results, err := tx.conn.session.Send(tx.ctx, statements...)
	for i, r := range results {
		if n := len(sharing[i]); n > 1 {
			rows := strings.Count(sharing[i][0].asks.Text, "), (") + 1
			if r.Changed != int64(n*rows) {
				return errors.New("a trigger has dropped a row of one of several orders")
			}
			r.Changed = int64(rows)
		}
		for _, s := range sharing[i] {
			s.result = r
		}
	}
	return translate(err)
}

// equalInserts counts the first members that share a statement. Sizes are few, since each is prepared.
func equalInserts(asking []*stepper) int {
	other := func(s *stepper) bool { return !s.inserts || s.asks.Text != asking[0].asks.Text }
	for _, n := range []int{16, 4} {
		if len(asking) >= n && !slices.ContainsFunc(asking[:n], other) {
			return n
		}
	}
	return 1
}

// repeated names the text that inserts the rows of another so many times.
type repeated struct {
	text  string
	times int
}

func (c *conn) joined(members []*stepper) (s postgres.Statement) {
	first := members[0].asks
	if len(members) == 1 {
		return first
	}
	key := repeated{first.Text, len(members)}
	if c.repeats[key] == "" {
		c.repeats[key] = key.write(len(first.Args))
	}
	for _, m := range members {
		s.Args = append(s.Args, m.asks.Args...)
	}
	s.Text = c.repeats[key]
	return s
}

var bindNumber = regexp.MustCompile(`\$\d+`)

func (r repeated) write(binds int) string {
	head, rows, _ := strings.Cut(r.text, " VALUES ")
	rows, _, _ = strings.Cut(rows, "ON CONFLICT")
	all := make([]string, r.times)
	for i := range all {
		all[i] = bindNumber.ReplaceAllStringFunc(rows, func(bind string) string {
			n, _ := strconv.Atoi(bind[1:])
			return "$" + strconv.Itoa(i*binds+n)
		})
	}
	return head + " VALUES " + strings.Join(all, ", ")
}
