package doctor

import (
	"context"
	"errors"
	"strings"
	"testing"

	"comanda/store/lab/pgtest"
)

// Who asks while another does waits, and no longer than he wants to.
func TestInvariantsOneAtATime(t *testing.T) {
	db := openNew(t)
	db.asking <- struct{}{}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := db.AskInvariants(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("while another asks: %v", err)
	}
	<-db.asking
	if _, err := db.AskInvariants(t.Context()); err != nil {
		t.Error(err)
	}
}

// No invariant sorts a table or builds an index in memory. Only the few sums of the counts are sorted.
func TestInvariantsSortNoTable(t *testing.T) {
	pgtest.FileOnly(t, "SQLite's plans")
	db := openNew(t)
	for _, i := range invariants {
		got := plan(t, db, i.text)
		if i.text == sqlNoCountWrong {
			got = strings.TrimSuffix(got, "USE TEMP B-TREE FOR GROUP BY")
		}
		for _, step := range []string{"GROUP BY", "ORDER BY", "AUTOMATIC", "MATERIALIZE", "LIST SUBQUERY"} {
			if strings.Contains(got, step) {
				t.Errorf("%s: %s", i.name, got)
			}
		}
	}
}
