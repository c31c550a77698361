package harness

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// Client is the vendor that sends webhooks, and the operator at the API.
type Client struct{ HTTP *http.Client }

// NewClient returns a client that uses no proxy.
func NewClient() *Client {
	return &Client{&http.Client{
		Timeout:   30 * time.Second,
		Transport: &http.Transport{MaxIdleConnsPerHost: 256, Proxy: nil}, // the children are here, not behind a proxy
	}}
}

// Close closes the idle connections. The client stays usable.
func (c *Client) Close() { c.HTTP.CloseIdleConnections() }

// Answer is an HTTP response with its decoded body.
type Answer struct {
	Code int
	Text string

	RetryAfter string // the header
	Body       struct {
		Status   string
		Decision string
		OrderID  string `json:"order_id"`
		CreditOK bool   `json:"credit_ok"`
		Tickets  []string
		Claimed  int
		Done     int
	}
}

func (a Answer) String() string { return fmt.Sprintf("%d %s", a.Code, strings.TrimSpace(a.Text)) }

// Brief is an order's answer in a few words: "200 accepted, refund, [refund:ORD-2041]".
func (a Answer) Brief() string {
	return fmt.Sprintf("%d %s, %s, %v", a.Code, a.Body.Status, a.Body.Decision, a.Body.Tickets)
}

// Do sends a JSON request. It decodes the response only if the status is 200.
func (c *Client) Do(ctx context.Context, method, to, body string) (Answer, error) {
	req, err := http.NewRequestWithContext(ctx, method, to, strings.NewReader(body))
	if err != nil {
		return Answer{}, err
	}
	req.Header.Set("Content-Type", "application/json")
	res, err := c.HTTP.Do(req)
	if err != nil {
		return Answer{}, err
	}
	defer res.Body.Close()
	text, err := io.ReadAll(io.LimitReader(res.Body, 1<<20))
	if err != nil {
		return Answer{}, fmt.Errorf("read the answer: %w", err)
	}
	a := Answer{Code: res.StatusCode, Text: string(text), RetryAfter: res.Header.Get("Retry-After")}
	if a.Code != http.StatusOK { // a problem document, which stays as text
		return a, nil
	}
	if err := json.Unmarshal(text, &a.Body); err != nil {
		return a, fmt.Errorf("%s %s answered %s, which is not JSON: %w", method, to, a, err)
	}
	return a, nil
}

// Call makes a request that must succeed, and decodes its answer.
func (c *Client) Call(ctx context.Context, method, to, body string, into any) error {
	a, err := c.Do(ctx, method, to, body)
	if err == nil && a.Code/100 != 2 {
		err = fmt.Errorf("%s %s: expected 200 or 201, found %s", method, to, a)
	}
	if err != nil || into == nil {
		return err
	}
	return json.Unmarshal([]byte(a.Text), into)
}

// Order posts an order's webhook to the server at base.
func (c *Client) Order(ctx context.Context, base, body string) (Answer, error) {
	return c.Do(ctx, http.MethodPost, base+"/webhooks/orders", body)
}

// Credit sets a customer's limit in MXN.
func (c *Client) Credit(ctx context.Context, base, customer, limit string) error {
	a, err := c.Do(ctx, http.MethodPut, base+"/api/customers/"+url.PathEscape(customer)+"/credit", fmt.Sprintf(`{"limit":%q,"currency":"MXN"}`, limit))
	if err == nil && a.Code != http.StatusOK {
		err = fmt.Errorf("set a credit limit: expected 200, found %s", a)
	}
	return err
}

// Line is one line of an order.
type Line struct {
	SKU      string `json:"sku"`
	Quantity int    `json:"quantity"`
}

// OrderBody is a webhook as Cumbre's shop sends it.
func OrderBody(event, order, customer, amount string, lines ...Line) string {
	b, err := json.Marshal(struct {
		EventID    string          `json:"event_id"`
		OrderID    string          `json:"order_id"`
		CustomerID string          `json:"customer_id"`
		Amount     json.RawMessage `json:"amount"`
		Currency   string          `json:"currency"`
		LineItems  []Line          `json:"line_items"`
	}{event, order, customer, json.RawMessage(amount), "MXN", lines})
	if err != nil {
		return err.Error() // the amount is not a number; the server will refuse this body
	}
	return string(b)
}
