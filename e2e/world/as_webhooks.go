package world

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"comanda/e2e/world/standin"
	"comanda/store/wake"
)

func (as As) endpoint() standin.Endpoint {
	return standin.Endpoint{URL: as.WebhookURL, Secret: as.WebhookSecret}
}

// checkWebhook takes a loopback address only, and no name, which might lead anywhere.
func (w *World) checkWebhook() error {
	as := w.opt.As
	notifier, notifies := w.gateway.(standin.Notifier)
	switch {
	case as.WebhookURL+as.WebhookSecret == "":
		return nil
	case !notifies:
		return fmt.Errorf("--as %s sends no webhooks: leave --webhook-url and --webhook-secret-file out", as.Name)
	case as.WebhookURL == "" || as.WebhookSecret == "":
		return errors.New("--webhook-url and --webhook-secret-file need each other: give both")
	case !atLoopback(as.WebhookURL):
		return errors.New("--webhook-url must be plain http at a loopback address, such as http://127.0.0.1:8081/webhooks/NAME/orders")
	}
	if _, _, err := notifier.Webhook(standin.Effect{}, "", as.endpoint(), w.opt.Now()); err != nil {
		return fmt.Errorf("--webhook-secret-file: %w", err)
	}
	return nil
}

func atLoopback(address string) bool {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" {
		return false
	}
	ip, err := netip.ParseAddr(u.Hostname())
	return err == nil && ip.IsLoopback()
}

// keepSettling moves refunds on as their time comes, and repeats webhooks until they are taken. It ends with Release.
func (w *World) keepSettling() {
	ctx, every := w.life, min(max(w.opt.As.SettleAfter, 100*time.Millisecond), time.Second)
	for last := ""; wake.Sleep(ctx, every) == nil; {
		if _, err := w.settle(ctx, w.opt.Now().Add(-w.opt.As.SettleAfter).UnixMilli()); err == nil {
			last = ""
		} else if err.Error() != last && ctx.Err() == nil {
			last = err.Error()
			w.say("%s; it is tried again", last)
		}
	}
}

func (w *World) say(format string, args ...any) {
	w.log.Lock()
	defer w.log.Unlock()
	fmt.Fprintln(w.opt.Log, w.opt.Now().UTC().Format(time.RFC3339Nano), fmt.Sprintf(format, args...))
}

// settleNow is POST /settle: every refund takes its next state. The answer comes after the webhooks were taken.
func (w *World) settleNow(out http.ResponseWriter, r *http.Request) {
	moved, err := w.settle(r.Context(), math.MaxInt64)
	if err != nil {
		reply(out, http.StatusBadGateway, map[string]string{"code": "not_settled", "message": err.Error()})
		return
	}
	reply(out, http.StatusOK, map[string]int{"moved": moved})
}

// settle advances the refunds that last changed by a time. Each state is reported before the next is taken.
func (w *World) settle(ctx context.Context, changedBy int64) (moved int, err error) {
	w.settling.Lock()
	defer w.settling.Unlock()
	if err := w.report(ctx); err != nil {
		return 0, err
	}
	b := &books{w: w, now: w.opt.Now()}
	err = b.update(func() {
		for _, e := range b.entries(`future <> '' AND changed_at <= $2`, changedBy) {
			b.advance(e)
			moved++
		}
	})
	if err != nil || moved == 0 {
		return 0, err
	}
	return moved, w.report(ctx)
}

// report sends the webhooks that are due, in order, up to the first that is not taken.
func (w *World) report(ctx context.Context) error {
	notifier, notifies := w.gateway.(standin.Notifier)
	if !notifies || w.opt.As.WebhookURL == "" {
		return nil
	}
	var due []entry
	b := &books{w: w}
	if err := b.update(func() { due = b.entries(`kind = 'refund' AND reported <> state`) }); err != nil {
		return err
	}
	for _, e := range due {
		if err := w.deliver(ctx, notifier, e); err != nil {
			return fmt.Errorf("the webhook for %q was not taken: %w", e.Subject, err)
		}
		if _, err := w.db.Exec(`UPDATE gateway_effects SET reported = $2 WHERE id = $1`, e.ID, e.State); err != nil {
			return err
		}
	}
	return nil
}

// deliver uses a bare transport, which has no proxy and follows no redirect.
func (w *World) deliver(ctx context.Context, notifier standin.Notifier, e entry) error {
	header, body, err := notifier.Webhook(e.Effect, e.reported, w.opt.As.endpoint(), w.opt.Now())
	if err != nil || body == nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, w.opt.As.WebhookURL, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header = header
	req.Header.Set("Content-Type", "application/json")
	res, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode/100 != 2 {
		return fmt.Errorf("%s: check --webhook-url and the secret", res.Status)
	}
	w.say("webhook payment=%q state=%s", e.Subject, e.State)
	return nil
}
