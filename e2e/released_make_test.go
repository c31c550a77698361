package e2e

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"testing"
)

const releasedFile = "testdata/released/shop.db" // with .gz; its -wal beside it

// makeReleasedFile has the released program trade until its file holds a ticket in each state, and kills it twice: while
// a refund is on its way, and after orders that only the -wal has.
func makeReleasedFile(t *testing.T) {
	t.Helper()
	p := onFile(t, *released)
	w := must(p.world("24h"))(t)
	must(p.client.do(t.Context(), "PUT", w.url+"/faults", `{"faults":["refund:422:1"]}`))(t)
	server := must(p.serve("", p.toWorld(w, nil)...))(t)
	if err := p.client.credit(t.Context(), server.url, "CUS-8", "50000.00"); err != nil {
		t.Fatal(err)
	}
	order := func(id, customer string) {
		must(p.client.order(t.Context(), server.url, releasedOrder(id, customer)))(t)
	}
	order("ORD-dead", "CUS-7")
	await(t, p.file, sqlWaiting, "0")
	order("ORD-refund", "CUS-7")
	order("ORD-stock", "CUS-8")
	if err := p.execOutside(t.Context(), `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		VALUES ('ORD-review', 'issue_refund', '{"amount":"much"}', 'refund:ORD-review')`, 1); err != nil {
		t.Fatal(err)
	}
	await(t, p.file, sqlWaiting, "0")
	if err := p.endAll(t.Context(), server); err != nil {
		t.Fatal(err)
	}

	server = must(p.serve("effect.after_send", p.toWorld(w, nil)...))(t)
	_, _ = p.client.order(t.Context(), server.url, releasedOrder("ORD-unknown", "CUS-7"))
	if err := server.waitKilled(t.Context()); err != nil {
		t.Fatal(err)
	}
	server = must(p.serve("", append(p.toWorld(w, nil), "--no-relay")...))(t)
	order("ORD-refund-waits", "CUS-7")
	order("ORD-stock-waits", "CUS-8")
	server.kill()
	if err := server.waitKilled(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, tail := range []string{"", "-wal"} {
		pack(t, must(os.ReadFile(p.file+tail))(t), releasedFile+tail+".gz") // no process has it open
	}
}

// releasedOrder is an order as the file has them. Only CUS-8 has credit.
func releasedOrder(id, customer string) string {
	return orderBody("EVT-"+id, id, customer, "2154.00", line{"CF-ARA-500", 12}, line{"CF-TAZ", 1})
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

// unpack puts the released program's file and its -wal where a test may write, and returns the file's path.
func unpack(t *testing.T, to string) string {
	t.Helper()
	for _, tail := range []string{"", "-wal"} {
		if err := os.WriteFile(to+tail, unpacked(t, releasedFile+tail+".gz"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return to
}

// unpacked is the content of a compressed file.
func unpacked(t testing.TB, path string) []byte {
	t.Helper()
	return must(io.ReadAll(must(gzip.NewReader(bytes.NewReader(must(os.ReadFile(path))(t))))(t)))(t)
}
