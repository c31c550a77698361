// This program adds a ticket twice through a client that oapi-codegen has written to api/.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"clients/api"
)

func main() {
	client, err := api.NewClientWithResponses(os.Args[1])
	check(err)
	past := time.Now().Add(-time.Hour)
	ticket := api.NewTicket{AggregateId: "ORD-go", EffectType: "receipt", IdempotencyKey: "receipt:go", NotBefore: &past}
	check(ticket.Payload.FromNewTicketPayload0(map[string]any{"customer_id": "CUS-7", "amount": "5.00", "currency": "MXN"}))
	first, err := client.AddTicketWithResponse(context.Background(), ticket)
	check(err)
	again, err := client.AddTicketWithResponse(context.Background(), ticket)
	check(err)
	ticket.EffectType = "unknown"
	refused, err := client.AddTicketWithResponse(context.Background(), ticket)
	check(err)
	fmt.Println(first.JSON201.IdempotencyKey, again.JSON200.Id == first.JSON201.Id, refused.StatusCode())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
