package outbox

// DeliveryMode is the delivery guarantee of an own effect. It decides what follows a send whose outcome is unknown.
type DeliveryMode string

// The delivery guarantees.
const (
	// ExactlyOnce is the default. A send in doubt is repeated only while the service provably remembers its key. After
	// that it is looked up, or left to a person.
	ExactlyOnce DeliveryMode = ""
	// AtLeastOnce repeats a send in doubt under the same key, however old it is, until the retry budget is spent.
	AtLeastOnce DeliveryMode = "at-least-once"
)
