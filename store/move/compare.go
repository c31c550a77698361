package move

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"sync"

	"comanda/store/db"
	"comanda/store/doctor"
)

// Digest stands for the contents of a table.
type Digest struct {
	Table  string `json:"table"`
	Rows   int64  `json:"rows"`
	SHA256 string `json:"sha256"` // of every value with its type, in the order of the key
}

func (s *side) digest(ctx context.Context, t table) (Digest, error) {
	d, sum := Digest{Table: t.name}, sha256.New()
	var data []byte
	err := s.stream(ctx, t.rowsAfter(nil), nil, func(row []any) error {
		d.Rows, data = d.Rows+1, data[:0]
		for _, value := range row {
			switch v := value.(type) {
			case nil:
				data = append(data, 'n')
			case int64:
				data = binary.AppendVarint(append(data, 'i'), v)
			case string:
				data = append(binary.AppendVarint(append(data, 't'), int64(len(v))), v...)
			case []byte:
				data = append(binary.AppendVarint(append(data, 'b'), int64(len(v))), v...)
			default:
				return fmt.Errorf("no column holds a %T", v)
			}
		}
		_, err := sum.Write(data)
		return err
	})
	d.SHA256 = fmt.Sprintf("%x", sum.Sum(nil))
	return d, err
}

// differs is the refusal to open a target that is not the source's equal.
func differs(format string, args ...any) error {
	return db.Refuse("the two sides differ, so both stay closed: %s. Stop other programs that write to them, run the same command with --give-up, and move again", fmt.Sprintf(format, args...))
}

// compareTables reads both sides anew.
func (m *move) compareTables(ctx context.Context) error {
	for _, t := range m.tables {
		m.Progress("comparing " + t.name)
		var want Digest
		var sourceErr error
		var reading sync.WaitGroup
		reading.Go(func() { want, sourceErr = m.from.digest(ctx, t) })
		got, err := m.to.digest(ctx, t)
		reading.Wait()
		if err := errors.Join(sourceErr, err); err != nil {
			return fmt.Errorf("compare %s: %w", t.name, err)
		}
		if got != want {
			return differs("%s has %d rows (SHA-256 %.12s) in the source and %d (%.12s) in the target", t.name, want.Rows, want.SHA256, got.Rows, got.SHA256)
		}
		m.report.Tables = append(m.report.Tables, got)
	}
	return nil
}

// compareInvariants lets only those findings pass that the source has too: an effect that once went out twice must not
// keep a shop on its box for good.
func (m *move) compareInvariants(ctx context.Context) error {
	m.Progress("asking the invariants")
	for _, invariant := range doctor.Invariants() {
		query := `SELECT count(*) FROM (` + strings.TrimSuffix(invariant, ";") + `) AS findings`
		var got, want int64
		err := m.to.scan(ctx, query, &got)
		if err == nil && got > 0 {
			err = m.from.scan(ctx, query, &want)
		}
		if err != nil {
			return fmt.Errorf("ask an invariant: %w", err)
		}
		if got != want {
			return differs("%d rows of the target and %d of the source break the invariant %.80q", got, want, invariant)
		}
		m.report.Findings += got
	}
	return nil
}
