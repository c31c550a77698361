package db

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"comanda/schema"
)

func TestEngine(t *testing.T) {
	db := openNew(t)
	var runs string
	if err := db.writer.sql.QueryRowContext(t.Context(), `SELECT sqlite_version()`).Scan(&runs); err != nil || runs != EngineVersion || olderVersion(runs, minVersion) {
		t.Errorf("the engine is %q, %v; want %s, which is %s or newer", runs, err, EngineVersion, minVersion)
	}
	if err := checkEngine("3.51.2"); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "3.51.2") {
		t.Errorf("an engine with the WAL fault: %v", err)
	}
}

func TestOlderVersion(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"3.51.3", "3.51.3", false}, {"3.51.2", "3.51.3", true}, {"3.51.10", "3.51.3", false}, {"3.54.1", "3.51.3", false},
		{"3.9.9", "3.51.3", true}, {"4.0.0", "3.51.3", false}, {"4", "3.51.3", false}, {"2", "3.51.3", true},
		{"3.51", "3.51.3", true}, {"3.51.3.1", "3.51.3", false}, {"3.52", "3.51.3", false},
		{"", "3.51.3", true}, {"new", "3.51.3", true}, {"3.x.9", "3.51.3", true}, {"3..9", "3.51.3", true},
	} {
		if got := olderVersion(c.a, c.b); got != c.want {
			t.Errorf("olderVersion(%q, %q) is %t", c.a, c.b, got)
		}
	}
}

func TestPragmasReadBack(t *testing.T) {
	for _, sync := range []string{"FULL", "NORMAL"} {
		db := open(t, newPath(t), Options{Synchronous: sync, Readers: 3})
		want := map[string]string{"journal_mode": "wal", "synchronous": map[string]string{"FULL": "2", "NORMAL": "1"}[sync],
			"foreign_keys": "1", "auto_vacuum": "2", "page_size": "4096", "busy_timeout": "0", "query_only": "0", "temp_store": "2",
			"application_id": strconv.Itoa(schema.ApplicationID), "user_version": strconv.Itoa(len(steps(t)))}
		for name, value := range want {
			if got, err := readPragma(t.Context(), db.writer.sql, name); err != nil || got != value {
				t.Errorf("the writer's %s is %q (%v), want %s", name, got, err, value)
			}
		}
		wantNumber(t, db, readerCacheKiB, `SELECT * FROM pragma_cache_size`)
		for _, r := range db.readers.idle {
			for name, value := range map[string]string{"query_only": "1", "busy_timeout": "5000", "journal_mode": "wal"} {
				if got, err := readPragma(t.Context(), r.sql, name); err != nil || got != value {
					t.Errorf("a reader's %s is %q (%v), want %s", name, got, err, value)
				}
			}
		}
	}
}
