package server

import (
	"regexp"

	"comanda/store/outbox"
)

// unmatchedLines asks for each answer about the lines that name no article. The shop has the article A.
func (a answered) unmatchedLines() {
	a.r.update(func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "U", EffectType: outbox.TicketInventorySync, Payload: `{"sku":"aceite","quantity":2}`, Key: "inventory:U:aceite"})
		return err
	})
	(&counter{rig: a.r}).carryOut()
	list := a.do("GET", "/api/unmatched-lines", "", 200).wants(200, `"sold":"2"`, `"proposed":{"sku":"A"`)
	line := "/api/unmatched-lines/" + regexp.MustCompile(`"id":"(\w+)"`).FindStringSubmatch(list.body)[1]
	a.do("GET", "/api/unmatched-lines?state=lost", "", 400)
	a.do("PUT", "/api/unmatched-lines/%00", `{"sku":"A"}`, 404)
	a.do("PUT", line, `{"sku":"A","no_stock":true}`, 400)
	a.do("PUT", line, `{"sku":"x"}`, 409)
	a.do("PUT", line, `{"sku":"A"}`, 200).wants(200, `"change":"-2"`)
	a.do("PUT", line, `{"sku":"A"}`, 200).wants(200, `"change":"0"`)
	a.do("PUT", "/api/articles/A", `{"name":"Aceite","new_sku":"OIL"}`, 200).wants(200, `"former_codes":["A"]`)
	a.do("GET", "/api/articles/A/stock", "", 200).wants(200, `"sku":"OIL"`)
	a.do("GET", "/api/unmatched-lines?state=matched", "", 200).wants(200, `"article":{"sku":"OIL"`)
}
