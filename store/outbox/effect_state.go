package outbox

// EffectState is how much the attempts of a ticket that is not done tell of its effect. The advice to a person depends on it.
type EffectState string

// The states of an effect.
const (
	EffectPending EffectState = "accepted" // the target has accepted it, and its end is not known
	EffectInDoubt EffectState = "in_doubt" // a send may have had an effect
	EffectFailed  EffectState = "failed"   // the target has refused it for good, or it has failed there
	EffectUntaken EffectState = "untaken"  // no target has taken it
)

// EffectState reads how much is known of a ticket's effect.
func (tx *Tx) EffectState(t Ticket) (EffectState, error) {
	if t.AcceptedAt != nil {
		return EffectPending, nil
	}
	unknown, err := tx.HasUnknown(t.ID)
	if err != nil {
		return EffectInDoubt, err
	}
	if unknown {
		return EffectInDoubt, nil
	}
	spent, err := tx.Spent(t.ID)
	if err != nil {
		return EffectFailed, err
	}
	if spent {
		return EffectFailed, nil
	}
	return EffectUntaken, nil
}
