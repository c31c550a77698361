package move

import (
	"cmp"
	"context"
	"errors"
	"slices"
)

// An entry of an index on PostgreSQL has about 2,700 bytes at most, and a file knows no such limit. The server compresses
// a long value first, so only it can tell whether one fits.

// surelyFits is the length up to which a row's indexed texts together need no trial.
const surelyFits = 2000

const sqlIndexedColumns = `SELECT DISTINCT attname FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey)
	WHERE indrelid = CAST(CAST($1 AS text) AS regclass)`

// tooLong returns the longest of a row's indexed columns if an index of the server s refuses the row, or "". It tries the
// row in a temporary copy of the table. Any other failure of that trial proves nothing, and is left to the copying.
func (t table) tooLong(ctx context.Context, s *side, indexed []string, row []any) (column string, err error) {
	sum, longest := 0, 0
	for i, name := range t.columns {
		text, _ := row[i].(string)
		if !slices.Contains(indexed, name) {
			continue
		}
		sum += len(text)
		if len(text) > longest {
			column, longest = name, len(text)
		}
	}
	if sum <= surelyFits {
		return "", nil
	}
	if err := s.exec(ctx, `BEGIN`); err != nil {
		return "", err
	}
	trial := t
	trial.name = "move_trial"
	refused := s.exec(ctx, `CREATE TEMP TABLE move_trial (LIKE `+t.name+` INCLUDING DEFAULTS INCLUDING INDEXES)`)
	if refused == nil {
		refused = s.insert(ctx, trial, [][]any{row[:len(t.columns)]})
	}
	var failure interface{ SQLState() string }
	if !errors.As(refused, &failure) || failure.SQLState() != limitExceeded {
		column = ""
	}
	return column, cmp.Or(ctx.Err(), s.exec(context.WithoutCancel(ctx), `ROLLBACK`))
}

const limitExceeded = "54000"
