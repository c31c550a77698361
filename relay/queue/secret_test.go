package queue_test

import (
	"path/filepath"
	"strings"
	"testing"

	"comanda/relay/queue"
	"comanda/store/lab/pgtest"
)

// A server on the queue's database can't see the program's endpoints.
func TestEndpointsTokenClosesLocalhost(t *testing.T) {
	pgtest.FileOnly(t, "its path")
	for token, closes := range map[string]bool{"": false, "made-up": true} {
		database := filepath.Join(t.TempDir(), "comanda.db")
		pay := queue.NewHTTPEffect[struct{}]("pay", queue.Endpoint{URL: "http://127.0.0.1:1/pay", Token: token}, nil)
		q, err := queue.Open(t.Context(), queue.Config{Database: database, Tasks: []queue.Task{pay}})
		if err != nil {
			t.Fatal(err)
		}
		if err := q.Close(); err != nil {
			t.Fatal(err)
		}
		if got := command(t, database, "config", "check"); strings.Contains(got, "required at this machine too") != closes {
			t.Errorf("with the token %q, config check says:\n%s", token, got)
		}
	}
}
