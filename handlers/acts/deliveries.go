package acts

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// DeliveryAction has deliveries of shops' own systems read and decided again: those that were set aside or skipped, after the
// settings were mended, and at once those that wait.
type DeliveryAction struct {
	IDs     []int64
	Close   bool // instead: deliveries that were set aside need no person any more, and no order follows from them
	Who     string
	Reason  string
	Sources []string // the sources in the settings; no server reads the deliveries of others
}

// Delivery is the result of an act for one delivery.
type Delivery struct {
	ID      int64  `json:"id"`
	Source  string `json:"source,omitempty"`
	State   string `json:"state"` // as it is now
	OrderID string `json:"order_id,omitempty"`
	Why     string `json:"reason,omitempty"` // of a refusal
}

// DeliveryReport is the result of a DeliveryAction, or its preview.
type DeliveryReport struct {
	Text       string     `json:"text"` // one sentence
	Preview    bool       `json:"preview"`
	Deliveries []Delivery `json:"deliveries"`
	Refused    []Delivery `json:"refused"`

	closing  bool
	hasShops bool // a shop's source has sent one of Deliveries
}

// Preview reports the act without doing it. It returns a Problem for an act that is invalid in itself.
func (a DeliveryAction) Preview(ctx context.Context, db *store.DB) (r DeliveryReport, err error) {
	if err := a.check(); err != nil {
		return r, err
	}
	err = db.View(ctx, func(tx *outbox.Tx) error {
		r = DeliveryReport{Preview: true, closing: a.Close}
		return a.each(tx, &r, func(*Delivery) error { return nil })
	})
	r.sumUp()
	return r, err
}

// Carry does the act in one transaction. A server notices retried deliveries within 2 s, unless the caller wakes it.
func (a DeliveryAction) Carry(ctx context.Context, db *store.DB) (r DeliveryReport, err error) {
	if err := a.check(); err != nil {
		return r, err
	}
	err = db.Update(ctx, func(tx *outbox.Tx) error {
		r = DeliveryReport{closing: a.Close}
		return a.each(tx, &r, func(d *Delivery) error {
			do, state, action := shop.In(tx).RetryDelivery, shop.DeliveryWaiting, "delivery retried"
			if a.Close {
				do, state, action = shop.In(tx).CloseDelivery, shop.DeliveryClosed, "delivery closed"
			}
			if _, err := do(d.ID); err != nil {
				return err
			}
			d.State = state
			return tx.Log(a.Who, action, fmt.Sprintf("delivery %d", d.ID), a.Reason)
		})
	})
	r.sumUp()
	return r, err
}

func (a DeliveryAction) check() error {
	switch {
	case len(a.IDs) == 0:
		return Problem("name at least one message")
	case len(a.IDs) > MostAtOnce:
		return Problem(fmt.Sprintf("name at most %d messages at once", MostAtOnce))
	}
	return CheckReason(a.Reason)
}

func (a DeliveryAction) each(tx *outbox.Tx, r *DeliveryReport, do func(*Delivery) error) error {
	act := func(id int64) (Delivery, error) {
		d, found, err := shop.In(tx).DeliveryRow(id)
		one := Delivery{ID: id, Source: d.Source, State: d.State, OrderID: d.OrderID, Why: a.against(d)}
		if !found {
			one.State, one.Why = "unknown", fmt.Sprintf("there is no message %d", id)
		}
		if err == nil && one.Why == "" {
			err = do(&one)
		}
		return one, err
	}
	var all []Delivery
	var shops []shop.Source
	err := tx.Together(db.Into(&shops, shop.In(tx).Sources), func() (err error) {
		all, err = outbox.Map(tx, slices.Compact(slices.Sorted(slices.Values(a.IDs))), act)
		return err
	})
	r.Deliveries, r.Refused = []Delivery{}, []Delivery{}
	for _, one := range all {
		if one.Why != "" {
			r.Refused = append(r.Refused, one)
		} else {
			r.Deliveries = append(r.Deliveries, one)
		}
	}
	for _, shop := range shops {
		r.hasShops = r.hasShops || slices.ContainsFunc(r.Deliveries, func(d Delivery) bool { return d.Source == shop.Name })
	}
	return err
}

// against is why a delivery is left alone and what to do instead, or "".
func (a DeliveryAction) against(d shop.Delivery) string {
	name := fmt.Sprintf("message %d", d.ID)
	if a.Close {
		if d.State != shop.DeliveryAside {
			return name + " is " + d.State + ": only a message that was set aside can be closed"
		}
		return ""
	}
	switch d.State {
	case shop.DeliveryHeld:
		return name + " was read: its order " + d.OrderID + " needs attention: decide it with `comanda order decide`"
	case shop.DeliverySplit:
		return name + " is a batch: retry those of its parts that were set aside"
	case shop.DeliveryNews:
		return name + " was read: it tells of a refund, and of no order to decide"
	case shop.DeliveryDecided, shop.DeliveryKnown, shop.DeliveryGone:
		if d.OrderID == "" && d.State != shop.DeliveryGone {
			return name + " was read: see its tickets " + d.Reason
		}
		return name + " was read: see its order " + d.OrderID
	}
	switch {
	case d.Dropped:
		return "the body of " + name + " was dropped, as keep-bodies says: have its sender send it again"
	case !slices.Contains(a.Sources, d.Source):
		return name + " came from the source " + d.Source + ", which is not in the settings: put its [[source]] back into comanda.toml, or name the file that has it by --config; start the server again, and retry it"
	}
	return ""
}

// Add merges the report of another part of the same act.
func (r *DeliveryReport) Add(part DeliveryReport) {
	r.Deliveries, r.Refused = append(r.Deliveries, part.Deliveries...), append(r.Refused, part.Refused...)
	r.closing = part.closing
	r.hasShops = r.hasShops || part.hasShops
	r.sumUp()
}

// sumUp puts the report into a sentence.
func (r *DeliveryReport) sumUp() {
	counts := map[string]int{}
	for _, d := range r.Deliveries {
		counts[d.Source]++
	}
	r.Text = "this has " + deliveries(len(r.Deliveries)) + " read again"
	ifRead, ifClosed := "; their tickets are then added", "; no ticket follows from them"
	if r.hasShops {
		ifRead, ifClosed = "; paid orders among them are then decided", "; no order follows from them"
	}
	then := ifRead
	if r.closing {
		r.Text, then = "this closes "+deliveries(len(r.Deliveries)), ifClosed
	}
	for i, source := range slices.Sorted(maps.Keys(counts)) {
		r.Text += fmt.Sprintf("%s%d of %s", []string{": ", ", "}[min(i, 1)], counts[source], source)
	}
	if len(counts) > 0 {
		r.Text += then
	}
	if len(r.Refused) > 0 {
		r.Text += fmt.Sprintf("; %d left alone", len(r.Refused))
	}
}

func deliveries(n int) string {
	if n == 1 {
		return "1 message"
	}
	return fmt.Sprintf("%d messages", n)
}
