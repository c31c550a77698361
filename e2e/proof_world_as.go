package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// standIn is a real gateway as `comanda world --as` plays it, with a shop's settings for its preset.
type standIn struct {
	payments string // how its payment ids begin
	settings string // of [refund], beside preset and url
	webhooks bool   // only a webhook tells a refund's end
}

// labSecrets are the files that the settings name.
var labSecrets = map[string]string{"lab.token": "ck_laboratory:cs_laboratory", "lab.client": "laboratory-id\nlaboratory-secret\n", "lab.secret": strings.Repeat("1ab0", 16)}

func writeFiles(dir string, files map[string]string) (err error) {
	for name, text := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return err
}

// proveWorldAs is the proof world with the presets, each against the stand-in of its gateway.
func proveWorldAs(ctx context.Context, p *proof) error {
	if err := writeFiles(p.dir, labSecrets); err != nil {
		return err
	}
	p.say("world.as")
	return p.fillTables(ctx, slices.DeleteFunc(standInKinds(), func(k gatewayKind) bool {
		return !slices.Contains(p.as, k.name) && !slices.Contains(p.as, "all")
	}))
}

// startStandIn starts the gateway and writes the relay's settings. Webhooks go to a server that is never killed.
func (t *table) startStandIn() (err error) {
	name := t.kind.name
	flags := []string{"--as", name, "--settle-after", "0"}
	if t.kind.as.webhooks {
		if err := writeFiles(t.dir, map[string]string{name + "-source.toml": fmt.Sprintf(sourceOfNews, name)}); err != nil {
			return err
		}
		s, err := t.serve("", "--no-relay", "--config", name+"-source.toml")
		if err != nil {
			return err
		}
		flags = append(flags, "--webhook-url", s.url+"/webhooks/news/orders", "--webhook-secret-file", "lab.secret")
	}
	if t.gateway, err = t.world(t.kind.ttl, flags...); err != nil {
		return err
	}
	settings := fmt.Sprintf("[refund]\npreset = %q\nurl = %q\n%s\n", name, t.gateway.url, t.kind.as.settings)
	if t.kind.as.webhooks {
		settings += fmt.Sprintf(sourceOfNews, name)
	}
	return writeFiles(t.dir, map[string]string{name + ".toml": settings})
}

const sourceOfNews = "[[source]]\nname = \"news\"\npreset = %q\nsecret-file = \"lab.secret\"\ncredit = false\n"

// payment is the id of the payment, and of the order at a shop, that the present refund is for; "" without a stand-in.
// The first two refunds share theirs, for showDouble.
func (t *table) payment() string {
	if t.kind.as == nil {
		return ""
	}
	return fmt.Sprint(t.kind.as.payments, 7000+max(t.refunds, 2))
}

// showDouble is the negative control: a second refund of a payment is made, and counted.
func (t *table) showDouble(ctx context.Context, later []cell) error {
	got, err := t.outcome(ctx, cell{timeout: longTimeout}, later)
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
	if err := t.poll(ctx, t.rail.answer, sqlNotAccepted, "0"); err != nil {
		return err
	}
	if state, err := t.rail.answer(ctx, `SELECT status FROM outbox ORDER BY id DESC LIMIT 1`); err != nil || state == "done" {
		return err // it is falsely done, and news would hide that
	}
	for range 2 { // pending, done, failed
		a, err := t.client.do(ctx, http.MethodPost, t.gateway.url+"/settle", "")
		if err != nil || a.code != http.StatusOK {
			return errors.Join(fmt.Errorf("POST /settle: expected 200, found %s", a), err)
		}
		if err := t.poll(ctx, t.rail.answer, `SELECT count(*) FROM deliveries WHERE state = 'waiting'`, "0"); err != nil {
			return err
		}
	}
	return nil
}

// foundOnly is the outcome where a lookup can show that a refund was made, and never that it was not.
func foundOnly(fault, crash string) string {
	return strings.Replace(blind(fault, crash), "1 review", "1 done", 1)
}

// standInKinds are the gateways with the outcomes that follow from their documents. One that promises no time for its keys
// honours none here, so that a preset which relied on them would double.
func standInKinds() []gatewayKind {
	const token, client = `token-file = "lab.token"`, `client-file = "lab.client"`
	refused := func(before, after string) wantedRow { return wantedRow{"kept-402", [3]string{"0 dead", before, after}} }
	var (
		succeeds = always("pending-then-done", "1 done")
		fails    = always("pending-then-failed", "0 review")
		refunded = always("already-refunded", "0 review")
		renewed  = always("401", "1 done")
		keyed    = slices.Clip(append(byRule(safe), succeeds, fails, refunded, always("409", "1 done"), always("429", "1 done")))
	)
	return []gatewayKind{
		{name: "stripe", says: "world.stripe", ttl: "24h", as: &standIn{payments: "pi_", settings: token},
			rows: append(keyed, refused("1 done", "1 done"), always("kept-500", "1 done"), always("perform-then-kept-500", "1 done"))},
		// After a kill the lookup comes first. So the refusal meets a send that counts as the first, or was lost with the kill.
		{name: "square", says: "world.square", ttl: "0", as: &standIn{settings: token},
			rows: append(byRule(safe), succeeds, fails, refunded, refused("0 dead", "1 done"))},
		{name: "mercadopago", says: "world.mercadopago", ttl: "0", as: &standIn{settings: token},
			rows: append(byRule(blind), wantedRow{succeeds.fault, [3]string{"1 done", "0 review", "1 review"}}, fails, refunded, refused("0 review", "0 review"))},
		{name: "paypal", says: "world.paypal", ttl: "1080h", as: &standIn{settings: client},
			rows: append(keyed, refused("0 review", "0 review"), renewed)},
		{name: "adyen", says: "world.adyen", ttl: "168h", as: &standIn{settings: token + "\nwith.merchant = \"Lab\"", webhooks: true},
			rows: append(keyed, refused("0 review", "0 review"), always("done-then-failed", "0 review"))},
		// A key that has failed is refused with a sentence and no code, which a person must read.
		{name: "shopify", says: "world.shopify", ttl: "24h", as: &standIn{settings: client},
			rows: append(keyed, refused("1 done", "1 done"), always("kept-500", "0 review"), always("perform-then-kept-500", "1 done"), renewed)},
		// Its refusal is a 500, which proves nothing.
		{name: "woocommerce", says: "world.woocommerce", ttl: "0", as: &standIn{settings: token},
			rows: append(byRule(foundOnly), refunded, always("kept-402", "0 review"))},
	}
}
