package sample

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"
)

// SampleOrder sends one more order of Cumbre's to a running appliance, and returns its id.
func SampleOrder(ctx context.Context, base string) (orderID string, err error) {
	n := time.Now().UnixMilli()%1_000_000_000*10 + rand.Int64N(10) // the random digit tells apart most orders of one millisecond
	orderID = fmt.Sprintf("ORD-%d", n)
	customer := []string{"CUS-7", "CUS-8", "CUS-9"}[rand.IntN(3)]
	coffee, tea := 1+rand.IntN(12), 1+rand.IntN(20)
	order := fmt.Sprintf(`{"event_id":"EVT-%d","order_id":%q,"customer_id":%q,"amount":"%d.00","currency":"MXN","line_items":[{"sku":"CF-ARA-500","quantity":%d,"price":"180.00"},{"sku":"TE-CHM-100","quantity":%d,"price":"65.00"}]}`,
		n, orderID, customer, 180*coffee+65*tea, coffee, tea)
	return orderID, send(ctx, http.MethodPost, base+"/webhooks/orders", order)
}
