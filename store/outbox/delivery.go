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

// EffectPolicy is the settings of an own effect that pass from the settings to the store, the relay and the HTTP client.
// TargetAddress, relay.Remote and effects.TargetConfig embed it, so a new setting is a field here and in none of them.
// Settings that were released as fields of those structs stay there.
type EffectPolicy struct {
	Delivery         DeliveryMode // refunds and stock ignore it
	NeedsExactlyOnce bool         // it has a setting, such as a lookup, beside which at-least-once is refused
	KeyFormat        string       // stands for the settings that shape its keys on the wire

	// RemembersRefusals promises that the service stores a rejection under the idempotency key. It is set only in the
	// default mode, and only where the service remembers keys.
	RemembersRefusals bool
	// UnknownStatesDone lets a 2xx be done although its state is an unknown word.
	UnknownStatesDone bool
	// ReadOnly says that its requests are GETs, so no send of it stays in doubt. Its Delivery is AtLeastOnce.
	ReadOnly bool
}

const (
	sqlSetDelivery         = `UPDATE targets SET delivery = $2 WHERE name = $1 AND delivery <> $2`
	sqlSetNeedsExactlyOnce = `UPDATE targets SET needs_exactly_once = $2 WHERE name = $1 AND needs_exactly_once <> $2`
)

// setDelivery records the effects' delivery modes, for the acts of processes that have no settings.
func (tx *Tx) setDelivery(effects []TargetAddress, who string) error {
	for _, e := range effects {
		if !IsOwnEffect(e.Name) {
			continue
		}
		if err := tx.sql.Do(sqlSetNeedsExactlyOnce, e.Name, e.NeedsExactlyOnce); err != nil {
			return err
		}
		changed, err := tx.sql.Exec(sqlSetDelivery, e.Name, string(e.Delivery))
		if err != nil {
			return err
		}
		if changed == 0 {
			continue
		}
		code := LogTargetExactlyOnce
		if e.Delivery == AtLeastOnce {
			code = LogTargetAtLeastOnce
		}
		if err := LogAs(tx, who, code, e.Name, ""); err != nil {
			return err
		}
	}
	return nil
}

// atLeastOnceEffects selects the names of those effects. An own effect's name is also the type of its tickets.
const atLeastOnceEffects = `SELECT name FROM targets WHERE delivery = '` + string(AtLeastOnce) + `'`

// IsAtLeastOnce selects their tickets.
const IsAtLeastOnce = `EXISTS (` + atLeastOnceEffects + ` AND name = effect_type)`

// DeliveryOf returns the delivery mode of a ticket's effect.
func (tx *Tx) DeliveryOf(t Ticket) (DeliveryMode, error) {
	if !IsOwnEffect(t.EffectType) {
		return ExactlyOnce, nil
	}
	target, err := tx.Target(t.EffectType)
	return target.Delivery, err
}
