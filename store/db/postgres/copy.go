package postgres

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/jackc/pgx/v5/pgconn"
)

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
