package acts

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/acts/ticketact"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Way is how a retried ticket goes out: a key for translations.
type Way string

const (
	neverSent     Way = "never_sent"
	sameKey       Way = "same_key"
	newKey        Way = "new_key"
	keyByBody     Way = "key_by_body"
	lookedUp      Way = "looked_up"
	readAgain     Way = "read_again"
	readUnchecked Way = "read_unchecked"
)

var wayWords = map[Way]string{neverSent: "never sent", sameKey: "with the same key", newKey: "with a new key",
	keyByBody:     "with today's settings, and a new key if they change the body",
	readAgain:     "with the same key and bytes, to read the response with today's settings",
	readUnchecked: "with the same key and bytes, but WITHOUT AN ID TO COMPARE: if the service ignores keys, each happens twice unnoticed"}

// Kind is so many calls of one effect that go out in one way.
type Kind struct {
	Effect string // as the ledger calls it
	Way    Way
	N      int
}

func (k Kind) words() string { return k.Effect + " " + wayWords[k.Way] }

// retry is the consequence of a retry for one ticket. See Report for stored and inDoubt.
type retry struct {
	way             Way
	stored, inDoubt bool
	atLeastOnce     bool
	stopped         bool // of at-least-once: the gate holds it back, as its order is on hold or cancelled

	ignoresLaterRuns bool
}

// NeedsSendAgain reports whether the previewed retry of a ticket is only carried out with SendAgain.
func (o One) NeedsSendAgain() bool {
	if o.retry.atLeastOnce {
		return o.retry.stopped
	}
	if o.retry.way == lookedUp {
		return false
	}
	if o.retry.way == readAgain {
		return o.OvertakenRun != 0 && !o.retry.ignoresLaterRuns
	}
	return o.State == outbox.StatusReview || (o.State == outbox.StatusDead && o.retry.inDoubt)
}

// planRetry reads how a ticket would go out, if the act is a retry.
func (a Action) planRetry(tx *outbox.Tx, id int64) (retry, error) {
	if a.Do != outbox.ActRetry {
		return retry{}, nil
	}
	t, err := tx.LightTicket(id)
	if err != nil {
		return retry{}, err
	}
	delivery, err := tx.DeliveryOf(t)
	if err != nil {
		return retry{}, err
	}
	if delivery == outbox.AtLeastOnce {
		refusal, err := shop.In(tx).AskGate(t)
		if err != nil {
			return retry{}, err
		}
		stopped := refusal.Cause.Code != "" && t.Status != outbox.StatusPending
		return retry{way: sameKey, atLeastOnce: true, stopped: stopped}, nil
	}
	if t.AcceptedAt != nil || t.LookupsAreSpent() {
		return retry{way: lookedUp}, nil
	}
	inDoubt, err := tx.HasUnknown(id) // after a restore even without a send of this file's own
	if err != nil {
		return retry{}, err
	}
	if inDoubt && outbox.IsStepKey(t.Key) && t.Status == outbox.StatusReview { // the store allows no other retry of such a step
		repeat, err := planRepeat(tx, id)
		repeat.ignoresLaterRuns = a.IgnoreLaterRuns
		return repeat, err
	}
	if t.WireKey == nil && !inDoubt {
		if retired, err := tx.RetiredKeys(id); err != nil || len(retired) > 0 {
			return retry{way: newKey}, err
		}
		return retry{way: neverSent}, nil
	}
	if renews, err := tx.RetryRenewsKey(t); err != nil || renews {
		return retry{way: newKey, inDoubt: inDoubt}, err
	}
	r := retry{way: sameKey, inDoubt: inDoubt}
	if t.DeclaredUndelivered() {
		r.way = keyByBody
	}
	r.stored, err = tx.WasSent(id)
	return r, err
}

// noReceipt is the store's objection to the unconfirmed repeat of a step whose response had no id.
const noReceipt outbox.Refusal = "no_receipt"

func planRepeat(tx *outbox.Tx, id int64) (retry, error) {
	_, err := shop.Operator(tx).MayAct(id, operator.TicketAction{Do: outbox.ActRetry})
	conflict, isRefused := errors.AsType[*outbox.Conflict](err)
	if !isRefused {
		return retry{way: readAgain}, err
	}
	if conflict.Refusal == noReceipt {
		return retry{way: readUnchecked}, nil
	}
	return retry{way: readAgain}, nil
}

// sumUpRetry counts the calls by effect and way.
func (a Action) sumUpRetry(r *Report) {
	for _, t := range r.Tickets {
		if t.retry.way == lookedUp {
			r.LookedUp++
			continue
		}
		r.Stored, r.InDoubt = r.Stored || t.retry.stored, r.InDoubt || t.retry.inDoubt
		name := outbox.TargetOf(a.ledgerType(t.Effect))
		i := slices.IndexFunc(r.Kinds, func(k Kind) bool { return k.Effect == name && k.Way == t.retry.way })
		if i < 0 {
			i = len(r.Kinds)
			r.Kinds = append(r.Kinds, Kind{Effect: name, Way: t.retry.way})
		}
		r.Kinds[i].N++
	}
	slices.SortFunc(r.Kinds, func(a, b Kind) int { return cmp.Compare(a.words(), b.words()) })
}

// OvertakenRuns lists each One.OvertakenRun, as `comanda runs cancel` takes them. It is "" without any.
func (r Report) OvertakenRuns() string {
	var ids []int64
	for _, t := range r.Tickets {
		ids = append(ids, t.OvertakenRun)
	}
	return ticketact.ListRuns(ids)
}

// Calls is how many tickets a retry sends.
func (r Report) Calls() int { return len(r.Tickets) - r.LookedUp }

func (r Report) retryText() string {
	parts := make([]string, len(r.Kinds))
	for i, k := range r.Kinds {
		parts[i] = fmt.Sprintf("%d %s", k.N, k.words())
	}
	s := "this sends nothing"
	if len(parts) > 0 {
		s = fmt.Sprintf("this sends %s: %s", count(r.Calls(), "call"), strings.Join(parts, ", "))
	}
	if slices.ContainsFunc(r.Kinds, func(k Kind) bool { return k.Way == readAgain && k.N > 1 }) {
		s += "; one such repeat goes first, and the others go back to review if it gets another receipt than its first response had"
	}
	if r.LookedUp > 0 {
		s += fmt.Sprintf("; %s will only be looked up, if there is a lookup address", count(r.LookedUp, "ticket"))
	}
	return s
}
