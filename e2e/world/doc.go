// Package world is the lab's outside: a payment gateway and a warehouse over HTTP, with a file of their own. They
// honour Idempotency-Key (key → hash of the body → answer: the same again for the same body, 422 for another one,
// 409 while the first is under way), forget keys after a while, and go wrong on demand.
// With Options.As the world speaks the API of a real gateway instead: see package standin.
//
// It knows nothing of comanda's file or rules, and borrows only a sleep from package wake. It records its effects in its
// own external_effects_log.
package world
