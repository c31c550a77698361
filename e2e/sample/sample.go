package sample

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
)

// Sample sends Cumbre's newest orders over HTTP to an appliance on the file of SampleWeek. Their lines have
// prices, since the reports count only the quantity of a line without one.
func Sample(ctx context.Context, base string) error {
	orders := []string{
		`{"event_id":"EVT-3040","order_id":"ORD-3040","customer_id":"CUS-8","amount":1616.00,"currency":"MXN","line_items":[{"sku":"CF-ARA-500","quantity":4,"price":"180.00"},{"sku":"TE-CHM-100","quantity":10,"price":"65.00"},{"sku":"CF-DEC-250","quantity":2,"price":"123.00"}]}`,
		`{"event_id":"EVT-3041","order_id":"ORD-3041","customer_id":"CUS-7","amount":1980.00,"currency":"MXN","line_items":[{"sku":"CF-ARA-500","quantity":11,"price":"180.00"}]}`,
		`{"event_id":"EVT-3042","order_id":"ORD-3042","customer_id":"CUS-9","amount":540.00,"currency":"MXN","line_items":[{"sku":"CF-ARA-500","quantity":2,"price":"180.00"},{"sku":"CF-ARA-500","quantity":1,"price":"180.00"}]}`,
		`{"event_id":"EVT-3041","order_id":"ORD-3041","customer_id":"CUS-7","amount":1980.00,"currency":"MXN","line_items":[{"sku":"CF-ARA-500","quantity":11,"price":"180.00"}]}`,
	}
	for _, order := range orders {
		if err := send(ctx, http.MethodPost, base+"/webhooks/orders", order); err != nil {
			return err
		}
	}
	return nil
}

func send(ctx context.Context, method, url, body string) error {
	req, err := http.NewRequestWithContext(ctx, method, url, bytes.NewBufferString(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return fmt.Errorf("send a sample: %w", err)
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(res.Body, 64<<10))
	if err != nil || res.StatusCode != http.StatusOK {
		return fmt.Errorf("send a sample: %s: %s (%v)", res.Status, answer, err)
	}
	return nil
}
