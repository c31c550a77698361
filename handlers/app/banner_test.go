package app

import (
	"context"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/handlers/cli"
	"comanda/handlers/settings"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// The banner offers the set-up and the demo only on a new box.
func TestBannerOfARealShop(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	gateway := settings.TargetConfig{Name: "refund", URL: "https://gateway.example/refunds", Timeout: time.Second, Concurrency: 1}
	for name, c := range map[string]struct {
		targets   []settings.TargetConfig
		creditURL string
		before    string // a command
		article   bool
		offers    bool
	}{
		"a new file":      {offers: true},
		"a real gateway":  {targets: []settings.TargetConfig{gateway}},
		"a credit source": {creditURL: "https://credit.example"},
		"a credit book":   {before: "credit set CUS-7 5 MXN"},
		"articles":        {article: true},
		"a centre":        {before: "centre add norte"},
	} {
		database := filepath.Join(t.TempDir(), "shop.db")
		env := Env{Stdout: io.Discard, Stderr: io.Discard, Environ: []string{}, NoBallast: true, Disk: db.Options{Readers: 1, Synchronous: "OFF"}}
		env.Lab.Demo = func(context.Context, cli.DemoConfig, Env) error { return nil }
		if c.before != "" && Main(t.Context(), append(strings.Fields(c.before), "--db", database), env) != 0 {
			t.Fatalf("%s has failed", c.before)
		}
		a, err := New(t.Context(), settings.ServeConfig{DB: database, Addr: "127.0.0.1:0", Schedule: "@every 10s", Batch: 1, Lease: time.Minute, Workers: 1,
			Remote: settings.RemoteConfig{Targets: c.targets}, Credit: settings.CreditConfig{URL: c.creditURL}}, env)
		if err != nil {
			t.Fatal(err)
		}
		if c.article {
			err := a.db.AtTill(t.Context(), func(tx *outbox.Tx) error {
				_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "A", Name: "Coffee", Currency: "MXN"}, "test")
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		check := func(offers bool) {
			var text strings.Builder
			a.showBanner(t.Context(), &text)
			if got := text.String(); strings.Contains(got, "/welcome") != offers || strings.Contains(got, " demo\n") != offers || !strings.Contains(got, a.URL()) || strings.Contains(got, "LAB") == (c.article || offers) {
				t.Errorf("%s, offers wanted: %v\n%s", name, offers, got)
			}
		}
		check(c.offers)
		if c.offers {
			storetest.Exec(t, database, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('T-1', 'issue_refund', '{}', 'refund:T-1')`)
			check(false)
		}
		if err := a.Close(); err != nil {
			t.Error(err)
		}
	}
}
