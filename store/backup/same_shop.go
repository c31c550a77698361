package backup

import (
	"context"
	"database/sql"

	"comanda/store/db"
	"comanda/store/outbox"
)

// The moment at which a file was made is in all its copies. It tells them from a new file that was given the same name.
const sqlMadeAt = `SELECT min(applied_at) FROM schema_steps`

// MadeAt is when the file was made, or the one of which it is a copy, in Unix milliseconds.
func (tx *Tx) MadeAt() (at int64, err error) {
	_, err = tx.sql.Find(sqlMadeAt, nil, &at)
	return at, err
}

// SameShop reports whether the file at path and a backup stem from one file. The former may be damaged: each mark that can
// be read must agree. If none can, or the file is gone, the name in its ballast decides.
func SameShop(ctx context.Context, path, backup string) bool {
	here, there := marksOf(ctx, path), marksOf(ctx, backup)
	if len(here) == 0 {
		shop, marked := db.ShopOfBallast(path)
		return marked && shop == there[outbox.SQLShop]
	}
	for query, mark := range here {
		if there[query] != mark {
			return false
		}
	}
	return true
}

// marksOf returns the answer of each query that tells shops apart, as far as the file gives one.
func marksOf(ctx context.Context, path string) map[string]string {
	marks := map[string]string{}
	_ = db.InspectRemains(ctx, path, func(c *sql.Conn) error {
		for _, query := range []string{outbox.SQLShop, sqlMadeAt} {
			var mark string
			if c.QueryRowContext(ctx, query).Scan(&mark) == nil {
				marks[query] = mark
			}
		}
		return nil
	})
	return marks
}
