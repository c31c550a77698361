package cli

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// heldShop is a file beside its settings: deliveries 1 to 3 told of orders that wait for a person, 4 to 6 were set aside,
// the last of a source that is gone.
func heldShop(t *testing.T) (b *bench, database string) {
	t.Helper()
	dir := folder(t, "shop.toml", testSource)
	database = filepath.Join(dir, "shop.db")
	if err := os.WriteFile(filepath.Join(dir, "shop.secret"), []byte("a-secret-of-the-shop"), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := store.Open(t.Context(), database, db.Options{})
	if err != nil {
		t.Fatal(err)
	}
	err = file.Update(t.Context(), func(tx *outbox.Tx) error {
		for id := 1; id <= 6; id++ {
			source := map[bool]string{true: "gone", false: "shop"}[id == 6]
			if err := tell(t.Context(), tx, int64(id), source); err != nil {
				return err
			}
		}
		return shop.In(tx).PutSource(shop.Source{Name: "shop", SeenAt: 1})
	})
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	return newBench(), database
}

func tell(ctx context.Context, tx *outbox.Tx, id int64, source string) error {
	body := fmt.Sprintf(`{"id":"%d"}`, id)
	sum := sha256.Sum256([]byte(body))
	d := shop.Delivery{ID: id, Source: source, CameBy: shop.ByWebhook, Headers: []byte(`{"x-topic":"paid"}`), Body: []byte(body), Digest: sum[:]}
	if _, err := shop.In(tx).KeepDelivery(d); err != nil {
		return err
	}
	d.State, d.Reason = shop.DeliveryAside, "no id"
	if id <= 3 {
		d.State, d.Reason, d.OrderID = shop.DeliveryHeld, "trial", fmt.Sprintf("shop/%d", id)
	}
	if id == 5 {
		d.Asked = []byte(`{"asked":true}`)
	}
	if _, err := shop.In(tx).SettleDelivery(d); err != nil || id > 3 {
		return err
	}
	m, err := mapping.Compile(mapping.Rules{Map: `{order_id: .id, customer_id: "7", amount: "2.50", currency: "USD", line_items: []}`})
	if err != nil {
		return err
	}
	read, err := m.Map(ctx, mapping.Delivery{Body: d.Body}, order.Sender{Prefix: "shop/"})
	if err != nil {
		return err
	}
	return shop.In(tx).PutSale(shop.Sale{OrderID: d.OrderID, Source: source, DeliveryID: id, CameBy: d.CameBy, Sale: read.Sale.JSON(), State: shop.SaleHeld, Cause: "trial"})
}

func TestSourceAndOrderActs(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	b, db := heldShop(t)
	dir := t.TempDir()
	saved, asked := filepath.Join(dir, "saved"), filepath.Join(dir, "asked")
	run := func(code int, want string, args ...string) {
		t.Helper()
		got := b.run(append(args, "--db", db)...)
		if said := b.out.String() + b.err.String(); got != code || !strings.Contains(said, want) {
			t.Errorf("%q exits %d and says %q; want %d, %q", args, got, said, code, want)
		}
	}
	run(0, "2 aside, 3 held  on trial", "source", "list")
	run(0, `"in_settings": true`, "source", "list", "--json")
	run(0, "shop/3", "source", "list", "shop")
	run(0, "no such messages", "source", "list", "shop", "--state", "skipped")
	run(2, "--state must be one of", "source", "list", "--state", "lost")
	run(2, "--limit must be between", "source", "list", "--limit", "0")

	run(0, "X-Topic: paid\n\n{\"id\":\"4\"}", "source", "save", "4")
	run(0, "comanda source test shop < "+saved, "source", "save", "5", saved, "--asked", asked)
	run(1, "is there already", "source", "save", "4", saved)
	run(1, "leave out --asked", "source", "save", "4", "--asked", filepath.Join(dir, "none"))
	run(1, "there is no message 99", "source", "save", "99")
	for path, want := range map[string]string{saved: "X-Topic: paid\n\n{\"id\":\"5\"}", asked: `{"asked":true}`} {
		info, err := os.Stat(path)
		if text, _ := os.ReadFile(path); err != nil || string(text) != want || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %q, %v", path, text, err)
		}
	}

	run(2, "name the messages", "source", "retry")
	run(2, "name the messages", "source", "retry", "4", "--source", "shop")
	run(1, "this has 2 messages read again: 2 of shop", "source", "retry", "--source", "shop")
	run(1, "nothing was done: add --yes", "source", "retry", "4", "5")
	run(1, "order decide", "source", "retry", "1")
	run(1, "put its [[source]] back", "source", "retry", "6")
	run(1, "no message of the source till is aside", "source", "retry", "--source", "till")
	run(0, "0", "sql", "SELECT count(*) FROM operator_log")
	run(1, "only a message that was set aside", "source", "close", "1")
	run(0, "message 4  closed  shop", "source", "close", "4")
	run(0, "message 4  waiting  shop", "source", "retry", "4")
	run(0, "message 5  waiting  shop", "source", "retry", "--source", "shop", "--state", "aside", "--yes")
	run(0, "2", "sql", "SELECT count(*) FROM operator_log WHERE action = 'delivery retried'")

	run(0, "shop/1  held   2.50 USD", "order", "held", "--cause", "trial")
	run(0, "no order needs attention", "order", "held", "--cause", "notice")
	run(0, "  waits       for attention: trial", "order", "show", "shop/1")
	run(0, "  amount      2.50 USD", "order", "show", "shop/1")
	run(2, "name the orders and then accept, refund, nothing", "order", "decide", "shop/1")
	run(2, "name the orders and then", "order", "decide", "refund")
	run(1, "this gives back the money of 2 orders: 5.00 USD", "order", "decide", "shop/1", "shop/2", "refund")
	run(0, "3", "sql", "SELECT count(*) FROM sales WHERE state = 'held'")
	run(0, "this gives back the money of 2 orders: 5.00 USD", "order", "decide", "shop/1", "shop/2", "refund", "--yes", "--reason", "sold out")
	run(0, "this closes 1 order", "order", "decide", "shop/3", "nothing", "--json")
	run(1, "shop/1  is not held", "order", "decide", "shop/1", "refund")
	run(0, "order refunded by cli", "order", "show", "shop/1")
	run(0, "2", "sql", "SELECT count(*) FROM outbox WHERE effect_type = 'issue_refund'")
}
