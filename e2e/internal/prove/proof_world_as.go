package prove

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"comanda/e2e/internal/harness"
)

// standIn is a real gateway as `comanda world --as` plays it, with a shop's settings for its preset.
type standIn struct {
	payments string // how its payment ids begin
	Settings string // of [refund], beside preset and url
	webhooks bool   // only a webhook tells a refund's end
}

// proveWorldAs is the proof world with the presets, each against the stand-in of its gateway.
func proveWorldAs(ctx context.Context, p *Proof) error {
	if err := harness.WriteFiles(p.Dir, harness.LabSecrets); err != nil {
		return err
	}
	p.say("world.as")
	return p.fillTables(ctx, slices.DeleteFunc(StandInKinds(), func(k GatewayKind) bool {
		return !slices.Contains(p.as, k.Name) && !slices.Contains(p.as, "all")
	}))
}

// startStandIn starts the gateway and writes the relay's settings. Webhooks go to a server that is never killed.
func (t *table) startStandIn() (err error) {
	name := t.kind.Name
	flags := []string{"--as", name, "--settle-after", "0"}
	if t.kind.As.webhooks {
		if err := harness.WriteFiles(t.Dir, map[string]string{name + "-source.toml": fmt.Sprintf(sourceOfNews, name)}); err != nil {
			return err
		}
		s, err := t.Serve("", "--no-relay", "--config", name+"-source.toml")
		if err != nil {
			return err
		}
		flags = append(flags, "--webhook-url", s.URL+"/webhooks/news/orders", "--webhook-secret-file", "lab.secret")
	}
	if t.gateway, err = t.World(t.kind.ttl, flags...); err != nil {
		return err
	}
	settings := fmt.Sprintf("[refund]\npreset = %q\nurl = %q\n%s\n", name, t.gateway.URL, t.kind.As.Settings)
	if t.kind.As.webhooks {
		settings += fmt.Sprintf(sourceOfNews, name)
	}
	return harness.WriteFiles(t.Dir, map[string]string{name + ".toml": settings})
}

const sourceOfNews = "[[source]]\nname = \"news\"\npreset = %q\nsecret-file = \"lab.secret\"\ncredit = false\n"

// payment is the id of the payment, and of the order at a shop, that the present refund is for; "" without a stand-in.
// The first two refunds share theirs, for showDouble.
func (t *table) payment() string {
	if t.kind.As == nil {
		return ""
	}
	return fmt.Sprint(t.kind.As.payments, 7000+max(t.refunds, 2))
}

// showDouble is the negative control: a second refund of a payment is made, and counted.
func (t *table) showDouble(ctx context.Context, later []cell) error {
	got, err := t.outcome(ctx, cell{timeout: LongTimeout}, later)
	if err == nil && got != "2 done" {
		err = fmt.Errorf("two tickets for one payment: expected 2 done, found %s, so a double would not be seen", got)
	}
	return err
}

// The refunds of a payment that are made. Pending ones count too, except to bear out a done ticket on their own.
const sqlStandInRefunds = `SELECT iif($2 = 'done' AND total(state = 'done') = 0, 0, count(*)) FROM gateway_effects
WHERE subject = $1 AND state || future LIKE '%done'`

const sqlNotAccepted = `SELECT count(*) FROM outbox WHERE status = 'processing' OR status = 'pending' AND accepted_at IS NULL`

// awaitWebhooks has the gateway end its refunds once the relay has done all that it can: earlier news would spare it the repeat.
func (t *table) awaitWebhooks(ctx context.Context) error {
	if err := t.poll(ctx, t.rail.Answer, sqlNotAccepted, "0"); err != nil {
		return err
	}
	if state, err := t.rail.Answer(ctx, `SELECT status FROM outbox ORDER BY id DESC LIMIT 1`); err != nil || state == "done" {
		return err // it is falsely done, and news would hide that
	}
	for range 2 { // pending, done, failed
		a, err := t.Client.Do(ctx, http.MethodPost, t.gateway.URL+"/settle", "")
		if err != nil || a.Code != http.StatusOK {
			return errors.Join(fmt.Errorf("POST /settle: expected 200, found %s", a), err)
		}
		if err := t.poll(ctx, t.rail.Answer, `SELECT count(*) FROM deliveries WHERE state = 'waiting'`, "0"); err != nil {
			return err
		}
	}
	return nil
}

// foundOnly is the outcome where a lookup can show that a refund was made, and never that it was not.
func foundOnly(fault, crash string) string {
	return strings.Replace(blind(fault, crash), "1 review", "1 done", 1)
}

// StandInKinds are the gateways with the outcomes that follow from their documents. One that promises no time for its keys
// honours none here, so that a preset which relied on them would double.
func StandInKinds() []GatewayKind {
	const token, client = `token-file = "lab.token"`, `client-file = "lab.client"`
	refused := func(before, after string) wantedRow { return wantedRow{"kept-402", [3]string{"0 dead", before, after}} }
	var (
		succeeds = always("pending-then-done", "1 done")
		fails    = always("pending-then-failed", "0 review")
		refunded = always("already-refunded", "0 review")
		renewed  = always("401", "1 done")
		keyed    = slices.Clip(append(byRule(safe), succeeds, fails, refunded, always("409", "1 done"), always("429", "1 done")))
	)
	return []GatewayKind{
		{Name: "stripe", says: "world.stripe", ttl: "24h", As: &standIn{payments: "pi_", Settings: token},
			Rows: append(keyed, refused("1 done", "1 done"), always("kept-500", "1 done"), always("perform-then-kept-500", "1 done"))},
		// After a kill the lookup comes first. So the refusal meets a send that counts as the first, or was lost with the kill.
		{Name: "square", says: "world.square", ttl: "0", As: &standIn{Settings: token},
			Rows: append(byRule(safe), succeeds, fails, refunded, refused("0 dead", "1 done"))},
		{Name: "mercadopago", says: "world.mercadopago", ttl: "0", As: &standIn{Settings: token},
			Rows: append(byRule(blind), wantedRow{succeeds.Fault, [3]string{"1 done", "0 review", "1 review"}}, fails, refunded, refused("0 review", "0 review"))},
		{Name: "paypal", says: "world.paypal", ttl: "1080h", As: &standIn{Settings: client},
			Rows: append(keyed, refused("0 review", "0 review"), renewed)},
		{Name: "adyen", says: "world.adyen", ttl: "168h", As: &standIn{Settings: token + "\nwith.merchant = \"Lab\"", webhooks: true},
			Rows: append(keyed, refused("0 review", "0 review"), always("done-then-failed", "0 review"))},
		// A key that has failed is refused with a sentence and no code, which a person must read.
		{Name: "shopify", says: "world.shopify", ttl: "24h", As: &standIn{Settings: client},
			Rows: append(keyed, refused("1 done", "1 done"), always("kept-500", "0 review"), always("perform-then-kept-500", "1 done"), renewed)},
		// Its refusal is a 500, which proves nothing.
		{Name: "woocommerce", says: "world.woocommerce", ttl: "0", As: &standIn{Settings: token},
			Rows: append(byRule(foundOnly), refunded, always("kept-402", "0 review"))},
	}
}
