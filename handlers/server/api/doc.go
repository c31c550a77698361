// Package api is the JSON API under /api. Package server mounts its routes behind the access checks and limits,
// and turns the errors that they return into responses. The tests are in package server too, where they drive
// the real server and check every response against openapi.json.
//
// # For clients
//
//   - A corrected till entry keeps its original figures, and has the new ones in corrected. A request that exceeds a cashier's
//     permissions gets 409 with the code needs_approval, and refusal.lacks names the missing ones. A preview or an idempotent
//     retry needs none. PUT /api/till/rights sets them for a user or a token.
//   - GET /api/orders/{order_id}/statement lists the promised refunds, the money that has moved, and comanda's open questions.
//     To answer one, send its id as question and one of its answers as do to POST /api/orders/{order_id}/acts. To let a user
//     confirm first, send "preview":true, which only returns the amount. Send that amount back as shown, and the request is
//     rejected if the amount has changed meanwhile.
//   - An unknown parameter gets 400.
package api
