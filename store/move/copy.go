package move

import (
	"cmp"
	"context"
	"fmt"
)

// A page ends at either limit. It is one transaction, and all the rows that are in memory.
const (
	pageRows  = 5000
	pageBytes = 2 << 20
)

// copyAll copies the rows that the target lacks, and then the id counters.
func (m *move) copyAll(ctx context.Context) error {
	for _, t := range m.tables {
		if err := m.copyTable(ctx, t); err != nil {
			return fmt.Errorf("copy %s: %w", t.name, err)
		}
	}
	m.Progress("setting ids and statistics")
	lastIDs, err := m.from.lastIDs(ctx)
	if err != nil {
		return err
	}
	return m.to.step(ctx, m.to.progress, func() error { return m.to.finish(ctx, m.tables, lastIDs) })
}

// copyTable goes on after the target's last key.
func (m *move) copyTable(ctx context.Context, t table) error {
	var last []any
	query := `SELECT ` + list(t.key(), "") + ` FROM ` + t.name + ` ORDER BY ` + list(t.key(), " DESC") + ` LIMIT 1`
	if err := m.to.each(ctx, query, nil, func(key []any) error { last = key; return nil }); err != nil {
		return err
	}
	var page [][]any
	size := 0
	err := m.from.stream(ctx, t.rowsAfter(last), last, func(row []any) (err error) {
		if page, size = append(page, row), size+sizeOf(row); len(page) == cmp.Or(m.pageRows, pageRows) || size >= pageBytes {
			err = m.writePage(ctx, t, page)
			page, size = nil, 0
		}
		return err
	})
	if err != nil || len(page) == 0 {
		return err
	}
	return m.writePage(ctx, t, page)
}

func (m *move) writePage(ctx context.Context, t table, page [][]any) error {
	next := m.to.progress
	next.copied += int64(len(page))
	return m.to.step(ctx, next, func() error {
		if err := m.to.insert(ctx, t, page); err != nil {
			return fmt.Errorf("the page from %s: %w", t.rowName(page[0]), err)
		}
		m.Progress(fmt.Sprintf("copying %s: %d rows in all", t.name, next.copied))
		return nil
	})
}

func sizeOf(row []any) (bytes int) {
	for _, value := range row {
		text, _ := value.(string)
		blob, _ := value.([]byte)
		bytes += 16 + len(text) + len(blob)
	}
	return bytes
}
