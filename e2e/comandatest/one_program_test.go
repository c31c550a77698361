package comandatest_test

import (
	"context"
	"database/sql"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
)

const checkoutSettings = `
effect.ship = { url = "https://courier.example/ship", key-ttl = "24h" }
workflow.checkout.step = [
	{ name = "charge", effect = "wallet.charge" },
	{ name = "ship", effect = "ship", after = ["charge"] },
]`

type purchase struct {
	Cents int `json:"cents"`
}

var chargeWallet = queue.NewTxEffect("wallet.charge", func(ctx context.Context, tx *sql.Tx, t queue.Ticket[purchase]) (struct{}, error) {
	_, err := tx.ExecContext(ctx, `UPDATE my_wallet SET cents = cents - $1`, t.Payload.Cents)
	return struct{}{}, err
}, nil)

func TestOneProgramHasGoEffectsSettingsAndTheConsole(t *testing.T) {
	testrun.Slow(t, "starts a server twice for each crash point")
	t.Parallel()
	comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) {
		parcels := map[string]bool{}
		box := open(comandatest.Options{
			Queue:    queue.Config{Tasks: []queue.Task{chargeWallet}, Strict: true},
			Settings: checkoutSettings,
			Console:  true,
			Services: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { parcels[r.Header.Get("Idempotency-Key")] = true }),
		})
		q, console := box.Queue(), box.Handler() // both are taken before the crash
		tx, err := box.DB().Begin()
		noError(t, err)
		defer tx.Rollback()
		_, err = tx.Exec(`CREATE TABLE my_wallet AS SELECT 1000 AS cents`)
		noError(t, err)
		_, err = chargeWallet.Add(t.Context(), q, tx, queue.Ticket[purchase]{Key: "fee", Payload: purchase{Cents: 1}})
		noError(t, err)
		noError(t, tx.Commit())
		box.Drain()
		box.Add(enqueue.Ticket{Type: "checkout", Key: "order-1", AggregateID: "ana", Payload: []byte(`{"cents":300}`)})
		box.Drain()

		box.RequireDone("order-1")
		fee, err := q.Ticket(t.Context(), "fee")
		noError(t, err)
		var cents int
		noError(t, box.DB().QueryRow(`SELECT cents FROM my_wallet`).Scan(&cents))
		if fee.State != "done" || cents != 699 || len(parcels) != 1 {
			t.Errorf("the fee is %s, %d cents are left, and %d parcels were sent", fee.State, cents, len(parcels))
		}
		for path, want := range map[string]string{"/tickets/1": "wallet.charge", "/runs/2": "checkout", "/relay": "courier.example"} {
			page := httptest.NewRecorder()
			console.ServeHTTP(page, httptest.NewRequest("GET", path, nil))
			if page.Code != http.StatusOK || !strings.Contains(page.Body.String(), want) {
				t.Errorf("%s answers %d, and lacks %s:\n%.500s", path, page.Code, want, page.Body)
			}
		}
	})
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
