package outboxtest

import (
	"net/http"

	"comanda/store/outbox"
)

// Deny notes that a real target has answered a credential with 401. That pauses it, and its next probe is an hour away.
func Deny(tx *outbox.Tx, target, detail, credential string) error {
	denied := outbox.Reply{Evidence: outbox.Denied, Status: http.StatusUnauthorized, Detail: detail}
	_, err := tx.NoteTry(outbox.Try{Scope: outbox.RealTarget(target, ""), Reply: denied, Credential: credential})
	return err
}

// Admit notes that a real target has taken a probe.
func Admit(tx *outbox.Tx, target string) error {
	_, err := tx.NoteTry(outbox.Try{Scope: outbox.RealTarget(target, ""), Reply: outbox.Reply{Evidence: outbox.Happened}, Probe: true})
	return err
}
