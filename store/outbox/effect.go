package outbox

// Work is the part of a ticket that an effect is given.
type Work struct {
	AggregateID string
	Payload     string // JSON text as it lies in the outbox
	EffectKey   string // the idempotency key: the same at every try
}
