//go:build integration

package released

import (
	"bytes"
	"compress/gzip"
	"flag"
	"os"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
)

// released is the path of a released program, for making the files and answers in testdata. Each release has its own tests:
//
//	git worktree add --detach /tmp/released e952c3b
//	(cd /tmp/released && go build -o comanda .)
//	go test -tags integration ./e2e/released -run 'TestReleasedMoney$' -released /tmp/released/comanda
//
// That of 6c96126 is TestReleasedFile. A release in bookReleases is recorded with
// -run 'TestReleased(Book|BookOnPostgreSQL)$/COMMIT' and COMANDA_TEST=all. Use the oldest PostgreSQL that is supported,
// since a newer one reads its dump. A recording of 4f3bb9bc also needs the release's source, for testdata/wallet.
var released = flag.String("released", "", "write testdata with this program, built from a released commit")

// makeReleasedFile has the released program trade until its file holds a ticket in each state, and kills it twice: while
// a refund is on its way, and after orders that only the -wal has.
func makeReleasedFile(t *testing.T) {
	t.Helper()
	p := shoptest.OnFile(t, *released)
	w := must(p.World("24h"))(t)
	must(p.Client.Do(t.Context(), "PUT", w.URL+"/faults", `{"faults":["refund:422:1"]}`))(t)
	server := must(p.Serve("", p.ToWorld(w, nil)...))(t)
	if err := p.Client.Credit(t.Context(), server.URL, "CUS-8", "50000.00"); err != nil {
		t.Fatal(err)
	}
	order := func(id, customer string) {
		must(p.Client.Order(t.Context(), server.URL, e2etest.ReleasedOrder(id, customer)))(t)
	}
	order("ORD-dead", "CUS-7")
	e2etest.Await(t, p.File, prove.SQLWaiting, "0")
	order("ORD-refund", "CUS-7")
	order("ORD-stock", "CUS-8")
	if err := p.ExecOutside(t.Context(), `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		VALUES ('ORD-review', 'issue_refund', '{"amount":"much"}', 'refund:ORD-review')`, 1); err != nil {
		t.Fatal(err)
	}
	e2etest.Await(t, p.File, prove.SQLWaiting, "0")
	if err := p.EndAll(t.Context(), server); err != nil {
		t.Fatal(err)
	}

	server = must(p.Serve("effect.after_send", p.ToWorld(w, nil)...))(t)
	_, _ = p.Client.Order(t.Context(), server.URL, e2etest.ReleasedOrder("ORD-unknown", "CUS-7"))
	if err := server.WaitKilled(t.Context()); err != nil {
		t.Fatal(err)
	}
	server = must(p.Serve("", append(p.ToWorld(w, nil), "--no-relay")...))(t)
	order("ORD-refund-waits", "CUS-7")
	order("ORD-stock-waits", "CUS-8")
	server.Kill()
	if err := server.WaitKilled(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, tail := range []string{"", "-wal"} {
		pack(t, must(os.ReadFile(p.File+tail))(t), e2etest.ReleasedFile+tail+".gz") // no process has it open
	}
}

// pack writes a compressed file.
func pack(t *testing.T, content []byte, to string) {
	t.Helper()
	var packed bytes.Buffer
	z := must(gzip.NewWriterLevel(&packed, gzip.BestCompression))(t)
	must(z.Write(content))(t)
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(to, packed.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}
