package main

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// errand is what a ticket asks for.
type errand interface {
	// settings is comanda's table for a target at address, whose secret is in the file named secret.
	settings(address string) string
	// send makes the requests that comanda makes for a ticket. It is the body of River's worker.
	send(ctx context.Context, c *http.Client, address string, t job) error
	// receive checks a request, and returns the name of its ticket and the answer.
	receive(r *http.Request) (name, answer string, err error)
}

// job is a ticket as River stores it. The body is a text, since jsonb would change the bytes that are signed.
type job struct {
	Name string `json:"name"`
	Body string `json:"body"`
}

func (job) Kind() string { return "delivery" }

func newJob(name string) job {
	return job{name, `{"id":"` + name + `","type":"user.created","data":{"email":"someone@example.com","plan":"team","seats":12}}`}
}

const signingKey = "the key of a measured hook, of no worth"

// secret is the signing key as Standard Webhooks writes it. It also serves as the gateway's token.
var secret = "whsec_" + base64.StdEncoding.EncodeToString([]byte(signingKey))

// hook is a POST that is signed by Standard Webhooks.
type hook struct{}

func (hook) settings(address string) string {
	return fmt.Sprintf("[effect.hook]\nurl = %q\nverbatim = true\nsecret-file = 'secret'\n", address)
}

func (hook) send(ctx context.Context, c *http.Client, address string, t job) error {
	key := "hook:" + t.Name
	sum := sha256.Sum256([]byte(key))
	id, now := fmt.Sprintf("msg_%x", sum[:16]), strconv.FormatInt(time.Now().Unix(), 10)
	return request(ctx, c, http.MethodPost, address, t.Body, map[string]string{
		"Content-Type": "application/json", "Idempotency-Key": key,
		"Webhook-Id": id, "Webhook-Timestamp": now, "Webhook-Signature": signature(id, now, t.Body),
	})
}

func (hook) receive(r *http.Request) (name, answer string, err error) {
	body, err := readAll(r)
	if err != nil {
		return "", "", err
	}
	if r.Header.Get("Webhook-Signature") != signature(r.Header.Get("Webhook-Id"), r.Header.Get("Webhook-Timestamp"), string(body)) {
		return "", "", fmt.Errorf("the signature of %s is wrong", body)
	}
	var event struct{ ID string }
	err = json.Unmarshal(body, &event)
	return event.ID, "{}", err
}

func signature(id, timestamp, body string) string {
	mac := hmac.New(sha256.New, []byte(signingKey))
	mac.Write([]byte(id + "." + timestamp + "." + body))
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// refund is an order's refund by the preset for Stripe: a read of the payment's refunds, and then the POST.
type refund struct{}

func (refund) settings(address string) string {
	return fmt.Sprintf("[refund]\npreset = 'stripe'\nurl = %q\ntoken-file = 'secret'\n", address)
}

func (refund) send(ctx context.Context, c *http.Client, address string, t job) error {
	key, payment := "refund:"+t.Name, "pi_"+t.Name
	header := map[string]string{"Authorization": "Bearer " + secret}
	if err := request(ctx, c, http.MethodGet, address+"/v1/refunds?limit=100&payment_intent="+payment, "", header); err != nil {
		return err
	}
	header["Content-Type"], header["Idempotency-Key"] = "application/x-www-form-urlencoded", key
	form := url.Values{"amount": {"30000"}, "metadata[comanda]": {key}, "metadata[order]": {t.Name}, "payment_intent": {payment}}
	return request(ctx, c, http.MethodPost, address+"/v1/refunds", form.Encode(), header)
}

func (refund) receive(r *http.Request) (name, answer string, err error) {
	if r.Header.Get("Authorization") != "Bearer "+secret {
		return "", "", fmt.Errorf("%s %s has not the gateway's token", r.Method, r.URL)
	}
	name = strings.TrimPrefix(r.FormValue("payment_intent"), "pi_")
	if r.Method == http.MethodGet {
		return name, `{"object":"list","data":[],"has_more":false}`, nil
	}
	return name, `{"id":"re_` + name + `","object":"refund","status":"succeeded"}`, nil
}

// request makes one request, reads its answer, and wants 200.
func request(ctx context.Context, c *http.Client, method, address, body string, header map[string]string) error {
	req, err := http.NewRequestWithContext(ctx, method, address, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Accept", "application/json")
	for name, value := range header {
		req.Header.Set(name, value)
	}
	res, err := c.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(res.Body)
	if err != nil {
		return err
	}
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s was answered with %d %s", method, address, res.StatusCode, answer)
	}
	return nil
}
