package cli

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/db"
)

type sqlCmd struct {
	Query string `arg:"" help:"The query, such as 'SELECT * FROM outbox_v'."`
	fileFlag
	jsonFlag
}

func (c *sqlCmd) Run(s *session) error {
	if strings.TrimSpace(c.Query) == "" {
		return settings.Usage(errors.New("sql needs a query, such as 'SELECT * FROM outbox_v'"))
	}
	out := &sqlAnswer{stream: newStream(s, c.JSON, nil, object.cells)}
	err := s.withFile(c.DB, func(database *store.DB) error {
		err := database.Peek(s.ctx, c.Query, out)
		switch {
		case s.ctx.Err() != nil:
			return errors.New("the query was interrupted")
		case errors.Is(err, db.ErrRefused):
			return errors.New(err.Error()) // the query failed; no setting is wrong
		case err != nil:
			return fmt.Errorf("the query failed: %w", err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return out.end(out.head...)
}

// sqlAnswer prints the rows of a query as they come.
type sqlAnswer struct {
	*stream[object]
	names []string
}

func (a *sqlAnswer) Head(columns []string) error {
	a.head, a.names = columns, distinctNames(columns)
	return nil
}

func (a *sqlAnswer) Row(values []any) error { return a.add(object{a.names, values}) }

func cell(v any) string {
	switch v := v.(type) {
	case nil:
		return "NULL"
	case int64:
		return strconv.FormatInt(v, 10)
	case float64:
		return strconv.FormatFloat(v, 'g', -1, 64)
	case string:
		return v
	case []byte:
		if utf8.Valid(v) {
			return string(v)
		}
		return "X'" + strings.ToUpper(hex.EncodeToString(v)) + "'"
	}
	return fmt.Sprint(v)
}

// object is one row as a JSON object whose members stand in the order of the columns.
type object struct {
	names  []string
	values []any
}

func (o object) cells() []string {
	cells := make([]string, len(o.values))
	for i, v := range o.values {
		cells[i] = cell(v)
	}
	return cells
}

// distinctNames names equal columns apart, since a JSON object with a name twice reads as one of them.
func distinctNames(columns []string) []string {
	names := make([]string, len(columns))
	seen := map[string]bool{}
	for i, column := range columns {
		name := column
		for n := 2; seen[name]; n++ {
			name = column + ":" + strconv.Itoa(n)
		}
		seen[name] = true
		names[i] = name
	}
	return names
}

func (o object) MarshalJSON() ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	b.WriteByte('{')
	for i, name := range o.names {
		if i > 0 {
			b.WriteByte(',')
		}
		if err := e.Encode(name); err != nil {
			return nil, err
		}
		b.WriteByte(':')
		if err := e.Encode(jsonValue(o.values[i])); err != nil {
			return nil, err
		}
	}
	b.WriteByte('}')
	return b.Bytes(), nil
}

// jsonValue converts a column for JSON: bytes become text if they are valid UTF-8, and so do infinities.
func jsonValue(v any) any {
	switch v := v.(type) {
	case []byte:
		return cell(v)
	case float64:
		if math.IsInf(v, 0) {
			return cell(v)
		}
	}
	return v
}
