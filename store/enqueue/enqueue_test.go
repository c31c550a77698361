package enqueue_test

import (
	"context"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"comanda/store/enqueue"
)

// Add is tested on both databases in add_test.go.

func TestLinksNextToNothing(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", ".").Output()
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Fields(string(out))
	slices.Sort(got)
	want := []string{
		"comanda/schema/ident", "comanda/schema/pgschema", "comanda/store/enqueue",
		"comanda/store/outbox/form", "comanda/store/outbox/guest",
	}
	if !slices.Equal(got, want) {
		t.Errorf("beside the standard library it links %q, want %q", got, want)
	}
}

// otherTx has the methods of a pgx.Tx by their names alone.
type otherTx struct{}

func (otherTx) Exec(string) error              { return nil }
func (otherTx) QueryRow(string) error          { return nil }
func (otherTx) Rollback(context.Context) error { return nil }

func TestTransactionOfAnotherLibrary(t *testing.T) {
	_, err := enqueue.Outbox{}.Add(t.Context(), otherTx{}, enqueue.Ticket{Type: "mail", Key: "1", AggregateID: "1"})
	if err == nil || !strings.Contains(err.Error(), "give a *sql.Tx or a pgx.Tx") {
		t.Errorf("got %v", err)
	}
}
