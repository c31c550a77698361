package effects

import (
	"context"

	"comanda/store/outbox"
)

// Template returns the part that the requests of all tickets of an own effect share, for config.Remote.Template. It is nil if
// they differ in more than a plain key and the body. The dialect must build them without a formula or a question.
func (t *Target) Template() *outbox.Request {
	keyIsPlain := !t.conf.UUIDKey && t.conf.KeyHeader != KeyInBody
	if !keyIsPlain || !outbox.IsOwnEffect(t.conf.Name) {
		return nil
	}
	sample := outbox.Outgoing{Work: outbox.Work{AggregateID: "sample", Payload: "{}", EffectKey: "sample"}, LedgerType: t.conf.Name}
	request, err := t.Request(context.Background(), sample)
	if err != nil { // its address needs a member of the payload
		return nil
	}
	if request.Own || len(request.Body) == 0 {
		return nil
	}
	request.Key = ""
	request.Body = nil
	return &request
}
