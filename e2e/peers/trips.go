package main

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"database/sql"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"time"
)

// loneTrips is the median over orders that come one after another, so it leaves out the server's chores.
var loneTrips = trial{name: "round trips of an isolated order, relay off", at: counted, take: func(ctx context.Context, b bench) (float64, error) {
	return b.serve(ctx, 1, false, func(c *comanda) (float64, error) {
		trips := make([]float64, b.backlog/4)
		for i := range trips {
			before := b.line.Flights()
			if err := c.put(ctx, order{id: fmt.Sprint("ORD-", i)}); err != nil {
				return 0, err
			}
			trips[i] = float64(b.line.Flights() - before)
		}
		return median(trips), check(ctx, c, rows{put: len(trips) * perOrder, keys: len(trips) * perOrder})
	})
}}

// refundTrips counts all of a server's round trips while it sends waiting refunds to a gateway that pays every request.
var refundTrips = trial{name: "round trips of a real refund in a backlog, 16 workers", at: counted, take: func(ctx context.Context, b bench) (float64, error) {
	paid := newTally(b.backlog)
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		paid.worked(r.Header.Get("Idempotency-Key"))
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"id":%q,"status":"succeeded"}`, r.Header.Get("Idempotency-Key"))
	}))
	defer gateway.Close()
	return b.serve(ctx, 1, true, func(c *comanda) (float64, error) {
		err := c.ask(ctx, http.MethodPost, "/api/relay/pause", "")
		if err == nil {
			_, _, err = putAll(ctx, c.refund, "ORD-", 20, time.Hour, b.backlog)
		}
		if err != nil {
			return 0, err
		}
		before := b.line.Flights()
		err = c.work(ctx, b.backlog)
		trips := float64(b.line.Flights()-before) / float64(b.backlog)
		if done, most := paid.seen(); err == nil && (done != b.backlog || most != 1) {
			err = fmt.Errorf("the gateway paid %d of %d refunds, one of them %d times", done, b.backlog, most)
		}
		return trips, errors.Join(err, b.has(ctx, `outbox WHERE status = 'done'`, b.backlog))
	}, "--refund-url", gateway.URL, "--refund-key-ttl", "24h", "--refund-rate", "0", "--refund-concurrency", "16")
}}

func (c *comanda) refund(ctx context.Context, o order) error {
	return c.ask(ctx, http.MethodPost, "/api/tickets",
		fmt.Sprintf(`{"aggregate_id":%q,"effect_type":"issue_refund","idempotency_key":"refund:%[1]s","payload":{"amount":5,"currency":"MXN"}}`, o.id))
}

const (
	shopSecret   = "the secret of a measured shop, of no worth"
	shopSettings = "[[source]]\nname = 'shop'\npreset = 'woocommerce'\nsecret-file = 'shop.secret'\ncredit = false\n"
)

// shopTrips counts all of a server's round trips from a web shop's first webhook until its last order is decided.
var shopTrips = trial{name: "round trips of a shop's order, 20 senders, relay on", at: counted, take: func(ctx context.Context, b bench) (float64, error) {
	settings := filepath.Join(b.dir, "shop.toml")
	if err := errors.Join(os.WriteFile(settings, []byte(shopSettings), 0o600), os.WriteFile(filepath.Join(b.dir, "shop.secret"), []byte(shopSecret), 0o600)); err != nil {
		return 0, err
	}
	return b.serve(ctx, 1, true, func(c *comanda) (float64, error) {
		before := b.line.Flights()
		_, _, err := putAll(ctx, c.webhook, "", 20, time.Hour, b.backlog)
		if err == nil {
			err = withDB(b.direct, func(db *sql.DB) error { return until(ctx, db, `SELECT count(*) FROM orders`, b.backlog) })
		}
		if err != nil {
			return 0, err
		}
		trips := float64(b.line.Flights()-before) / float64(b.backlog)
		return trips, c.worked(ctx, b.backlog)
	}, "--config", settings)
}}

// webhook sends a paid order of one line as WooCommerce does. Its id is a number.
func (c *comanda) webhook(ctx context.Context, o order) error {
	body := fmt.Sprintf(`{"id":%s,"status":"processing","customer_id":7,"total":"500.00","currency":"MXN","date_paid_gmt":%q,"date_created_gmt":%[2]q,`+
		`"payment_method":"stripe","transaction_id":"pi_%[1]s","line_items":[{"sku":"CF-1","quantity":2,"product_id":1,"variation_id":0}]}`,
		o.id, time.Now().UTC().Add(2*time.Second).Format("2006-01-02T15:04:05"))
	mac := hmac.New(sha256.New, []byte(shopSecret))
	mac.Write([]byte(body))
	return c.ask(ctx, http.MethodPost, "/webhooks/shop/orders", body, "X-WC-Webhook-Topic: order.updated", "X-WC-Webhook-Signature: "+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
}

// has wants so many rows in a table, which may have a condition.
func (b bench) has(ctx context.Context, table string, want int) error {
	return withDB(b.direct, func(db *sql.DB) error {
		var got int
		err := count(ctx, db, `SELECT count(*) FROM `+table, &got)
		if err == nil && got != want {
			err = fmt.Errorf("%s has %d rows instead of %d", table, got, want)
		}
		return err
	})
}
