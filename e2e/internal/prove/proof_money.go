package prove

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/schema/book"
)

const claimMoney message = "money.claim"

// moneySettings name Stripe as the gateway and as a source. %[1]q is the address of its stand-in.
const moneySettings = `[refund]
preset = "stripe"
url = %[1]q
token-file = "lab.token"

[[source]]
name = "stripe"
preset = "stripe"
url = %[1]q
token-file = "lab.token"
secret-file = "stripe.secret"
credit = false
`

const stripeSecret = "whsec_1ab01ab01ab01ab01ab01ab01ab01ab0"

// paidOrder is an order of 1,000 of which a part of 300 is given back.
type paidOrder struct{ id, payment string }

var (
	toldOf    = paidOrder{"ORD-1", "pi_1"} // refunded by hand, and a webhook says so
	neverTold = paidOrder{"ORD-2", "pi_2"} // refunded by hand, and no webhook comes
	leftAlone = paidOrder{"ORD-3", "pi_3"} // the control: comanda has to send this one
)

// MoneyProof is proof money under way.
type MoneyProof struct {
	*Proof
	Gateway, Server *harness.Child
}

const sqlParts = "SELECT aggregate_id, status FROM outbox WHERE effect_type='part_refund' ORDER BY 1;"

func partsAre(byHand, control string) string {
	return fmt.Sprintf("%s | %s\n%s | %[2]s\n%[4]s | %[5]s", toldOf.id, byHand, neverTold.id, leftAlone.id, control)
}

func proveMoney(ctx context.Context, p *Proof) error {
	m := &MoneyProof{Proof: p}
	for _, step := range []func(context.Context) error{m.sell, m.refundInAnOutage, m.killAndReconnect, m.answerYes} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	m.Invariants(ctx)
	return errors.Join(m.CloseFile(), m.EndAll(ctx, m.Server))
}

// StartServer starts a server with money-settings.toml and a short backoff.
func (m *MoneyProof) StartServer() (err error) {
	m.Server, err = m.Serve("", "--config", "money-settings.toml", "--retry-base", "10ms", "--retry-max", "50ms")
	return err
}

func (m *MoneyProof) sell(ctx context.Context) (err error) {
	m.say("money.shop")
	if m.Gateway, err = m.World("24h", "--as", "stripe", "--settle-after", "0"); err != nil {
		return err
	}
	err = errors.Join(harness.WriteFiles(m.Dir, harness.LabSecrets), harness.WriteFiles(m.Dir, map[string]string{"stripe.secret": stripeSecret, "money-settings.toml": fmt.Sprintf(moneySettings, m.Gateway.URL)}))
	if err = errors.Join(err, m.StartServer()); err != nil {
		return err
	}
	if err := m.Client.Credit(ctx, m.Server.URL, "CUS-1", "5000.00"); err != nil {
		return err
	}
	for _, o := range []paidOrder{toldOf, neverTold, leftAlone} {
		body := strings.TrimSuffix(harness.OrderBody("EVT-"+o.id, o.id, "CUS-1", "1000.00", harness.Line{SKU: "CF-ARA-500", Quantity: 2}), "}") + fmt.Sprintf(`,"refs":{"payment":%q}}`, o.payment)
		if err := m.Client.Call(ctx, http.MethodPost, m.Server.URL+"/webhooks/orders", body, nil); err != nil {
			return err
		}
	}
	return m.UntilDrained(ctx)
}

func (m *MoneyProof) refundInAnOutage(ctx context.Context) error {
	m.say("money.outage")
	if err := m.Client.Call(ctx, http.MethodPut, m.Gateway.URL+"/faults", `{"faults":["all:408:*"]}`, nil); err != nil {
		return err
	}
	for _, o := range []paidOrder{toldOf, neverTold, leftAlone} {
		if err := m.Client.Call(ctx, http.MethodPost, m.Server.URL+"/api/orders/"+o.id+"/refunds", `{"id":"R-1","amount":300.00}`, nil); err != nil {
			return err
		}
	}
	if err := m.Until(ctx, "SELECT count(*) FROM targets WHERE offline_since IS NOT NULL", "1"); err != nil {
		return err
	}
	m.counts("money.count.none", "0, 0, 0")
	m.say("money.by-hand")
	for _, o := range []paidOrder{toldOf, neverTold} {
		var made struct{ Number int }
		err := m.Client.Call(ctx, http.MethodPost, m.Gateway.URL+"/by-hand", fmt.Sprintf(`{"payment":%q,"amount":"300.00"}`, o.payment), &made)
		if err == nil && o == toldOf {
			err = m.sendWebhook(ctx, o, made.Number)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// sendWebhook tells of a refund as Stripe would.
func (m *MoneyProof) sendWebhook(ctx context.Context, o paidOrder, refund int) error {
	now := time.Now().Unix()
	body := fmt.Sprintf(`{"id":"evt_1","type":"refund.created","livemode":true,"created":%[1]d,"data":{"object":{"id":"re_lab%08[2]d","object":"refund",`+
		`"payment_intent":%[3]q,"amount":30000,"currency":"mxn","status":"succeeded","created":%[1]d}}}`, now, refund, o.payment)
	mac := hmac.New(sha256.New, []byte(stripeSecret))
	fmt.Fprintf(mac, "%d.%s", now, body)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, m.Server.URL+"/webhooks/stripe/orders", strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Stripe-Signature", fmt.Sprintf("t=%d,v1=%x", now, mac.Sum(nil)))
	res, err := m.Client.HTTP.Do(req)
	if err != nil {
		return err
	}
	m.expect(m.text("money.webhook"), fmt.Sprint(res.StatusCode), "200")
	return res.Body.Close()
}

func (m *MoneyProof) killAndReconnect(ctx context.Context) error {
	m.say("money.killed")
	m.Server.Kill()
	if err := m.Server.WaitKilled(ctx); err != nil {
		return err
	}
	if err := m.StartServer(); err != nil {
		return err
	}
	if err := m.Client.Call(ctx, http.MethodDelete, m.Gateway.URL+"/faults", "", nil); err != nil {
		return err
	}
	if err := m.UntilDrained(ctx); err != nil {
		return err
	}
	m.counts("money.count.once", "1, 1, 1")
	m.measure(ctx, "measure.parts", sqlParts, partsAre("review", "done"))
	return nil
}

func (m *MoneyProof) answerYes(ctx context.Context) error {
	m.say("money.asked")
	for _, o := range []paidOrder{toldOf, neverTold} {
		s, err := m.statement(ctx, o, "300.00, 300.00, [instead]")
		if err != nil || len(s.Questions) == 0 {
			return err
		}
		m.say("money.question", "Text", s.Questions[0].Text)
		if err := m.Client.Call(ctx, http.MethodPost, m.Server.URL+"/api/orders/"+o.id+"/acts", fmt.Sprintf(`{"id":"A-1","do":"yes","question":%q}`, s.Questions[0].ID), nil); err != nil {
			return err
		}
	}
	if err := m.UntilDrained(ctx); err != nil {
		return err
	}
	for _, o := range []paidOrder{toldOf, neverTold, leftAlone} {
		if _, err := m.statement(ctx, o, "300.00, 0.00, []"); err != nil {
			return err
		}
	}
	m.measure(ctx, "measure.parts", sqlParts, partsAre("done", "done"))
	m.counts("money.count.still", "1, 1, 1")
	return nil
}

// statement checks the money that an order has given back, the money that it still owes, and its questions.
func (m *MoneyProof) statement(ctx context.Context, o paidOrder, want string) (s book.Statement, err error) {
	if err := m.Client.Call(ctx, http.MethodGet, m.Server.URL+"/api/orders/"+o.id+"/statement", "", &s); err != nil {
		return s, err
	}
	var topics []book.Topic
	for _, q := range s.Questions {
		topics = append(topics, q.Topic)
	}
	m.expect(m.text("money.statement", "Order", o.id), fmt.Sprintf("%s, %s, %v", s.GivenBack, s.Owed, topics), want)
	return s, nil
}

// counts checks how many refunds the gateway's own file has for each payment.
func (m *MoneyProof) counts(text message, want string) {
	var counts []string
	for _, o := range []paidOrder{toldOf, neverTold, leftAlone} {
		n, err := AskOnce(m.WorldFile(), fmt.Sprintf(`SELECT count(*) FROM gateway_effects WHERE kind = 'refund' AND subject = '%s'`, o.payment))
		if err != nil {
			n = err.Error()
		}
		counts = append(counts, n)
	}
	m.expect(m.text(text), strings.Join(counts, ", "), want)
}
