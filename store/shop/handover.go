package shop

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/operator"
	"comanda/store/outbox"
)

// Rules on orders hand an accepted order on to other systems. No message is passed on as it came. Whenever the order is
// followed, it is compared with the last version that was handed on, so a repeat gives no ticket and a lost message is
// made up for by the next.

// The moments of an order.
const (
	OrderAccepted  = "order.accepted"
	OrderChanged   = "order.changed"
	OrderCancelled = "order.cancelled"
)

// orderRules are the rules on orders.
type orderRules []Rule

func (tx *Tx) orderRules() (mine orderRules, err error) {
	all, err := tx.rules()
	if err != nil {
		return nil, err
	}
	for _, r := range all {
		if strings.HasPrefix(r.On, "order.") {
			mine = append(mine, r)
		}
	}
	return mine, nil
}

// related reports whether two effects may speak to the same system. Two that each get every accepted order do not, while
// one that hears only of later moments may follow up on any other.
func (all orderRules) related(a, b string) bool {
	return a == b || !slices.Contains(all, Rule{OrderAccepted, a}) || !slices.Contains(all, Rule{OrderAccepted, b})
}

// tell reports whether the system of an effect hears of a moment.
func (all orderRules) tell(effect, moment string) bool {
	return slices.ContainsFunc(all, func(r Rule) bool { return r.On == moment && all.related(r.Ticket, effect) })
}

// handover is how far an order has been handed on.
type handover struct {
	accepted               bool
	version, cancellations int
	told                   map[string]string // the digests of the last version's fields
	asOf                   int64             // the shop's time of its newest word
	saleDigest             string
	buyerDigest            string
	sale, buyer            string // "" once they are no longer kept
	floor                  int    // above all versions that the original of a restored file may have handed on; or 0
}

const sqlHandovers = `SELECT h.order_id, accepted = 1, version, cancellations, told, as_of, sale_digest, buyer_digest, coalesce(sale, ''), coalesce(buyer, '')
	FROM handovers AS h LEFT JOIN handover_details AS d ON d.order_id = h.order_id WHERE h.order_id` + InTexts + ` ORDER BY h.order_id`

func (tx *Tx) handover(orderID string) (h handover, found bool, err error) {
	batch := tx.preloading()
	row, err := takeRow(&batch.handovers, orderID, batch.orders, tx.readHandovers)
	if err != nil {
		return h, false, err
	}
	if row == nil {
		return h, false, nil
	}
	h = *row
	_, err = tx.sql.Find(sqlVersionFloor, []any{orderID}, &h.floor)
	return h, true, err
}

func (tx *Tx) readHandovers(orderIDs []string) (map[string]*handover, error) {
	all := map[string]*handover{}
	err := tx.sql.Each(sqlHandovers, []any{TextList(orderIDs)}, func(scan func(...any) error) error {
		var orderID string
		var h handover
		var told []byte
		err := scan(&orderID, &h.accepted, &h.version, &h.cancellations, &told, &h.asOf, &h.saleDigest, &h.buyerDigest, &h.sale, &h.buyer)
		_ = json.Unmarshal(told, &h.told) // without them every field counts as changed
		all[orderID] = &h
		return err
	})
	return all, err
}

// A restored file does not know what its original has told of an order. So the versions go on from the second of the restore,
// counted from 2020, which gives them keys of their own too. The shop's word on the order is then told anew.
const (
	sqlVersionFloor = `SELECT coalesce(max(max(e.began_at, e.known_at)) / 1000 - 1577836800, 0) FROM epochs AS e,
	(SELECT CAST($1 AS TEXT) AS aggregate_id, 9223372036854775807 AS seq, '' AS idempotency_key, '' AS effect_type) AS outbox WHERE ` + inGap
	isLaterHandover = `(outbox.seq > e.seq AND length(outbox.effect_type) + 1 IN
	(instr(outbox.idempotency_key, ':` + OrderChanged + `.'), instr(outbox.idempotency_key, ':` + endedAgain + `')))`
	endedAgain = OrderCancelled + "-"
)

// unsure reports whether the last version may be one of the original's.
func (h handover) unsure() bool { return h.version < h.floor }

// lacksStreet reports whether the shop's newest word is of an order that is to be shipped, and has no street.
func (h handover) lacksStreet() bool {
	return strings.Contains(h.sale, `"no_street"`) && objectOf(h.sale)["no_street"] == true // few sales need to be decoded
}

const sqlAcceptHandover = `INSERT INTO handovers (order_id, accepted) VALUES ($1, 1) ON CONFLICT (order_id) DO UPDATE SET accepted = 1`

// beginHandover has a newly accepted order handed on at the end of the transaction, when its sale and book are written.
// The goods of a sale at the till have left already.
func (tx *Tx) beginHandover(d Decision) error {
	if !d.Order.CreditOK || d.Event.Source == book.Till {
		return nil
	}
	rules, err := tx.orderRules()
	if err != nil {
		return err
	}
	if len(rules) == 0 {
		return nil
	}
	tx.touch(d.Order.OrderID)
	_, err = tx.sql.Exec(sqlAcceptHandover, d.Order.OrderID)
	return err
}

const sqlNoteHandover = `UPDATE handovers SET version = $2, cancellations = $3, told = $4 WHERE order_id = $1`

// handOn gives the rules' tickets for an order that is new, or that differs from its last version.
func (tx *Tx) handOn(b *OrderBook) error {
	h, _, err := tx.handover(b.OrderID)
	if err != nil {
		return err
	}
	if !h.accepted {
		return nil
	}
	whole, err := tx.wholeOrder(b, h)
	if err != nil {
		return err
	}
	now := whole.digests(h.buyerDigest)
	holdBegins := b.OnHold && h.version > 0 && now["on_hold"] != h.told["on_hold"]
	if holdBegins {
		if err := tx.askOfUntoldHold(b.OrderID); err != nil {
			return err
		}
	}
	moment, name := h.next(whole, now)
	if moment != "" {
		told, _ := json.Marshal(now) // texts always can be
		if _, err := tx.sql.Exec(sqlNoteHandover, b.OrderID, h.version, h.cancellations, string(told)); err != nil {
			return err
		}
		if err := tx.addHandovers(b.OrderID, moment, name, whole); err != nil {
			return err
		}
		if moment == OrderAccepted && (b.Ended() != "" || h.unsure()) {
			tx.touch(b.OrderID) // its cancellation or a change follows
		}
	}
	if err := tx.cancelRuns(b); err != nil {
		return err
	}
	return tx.stopHandovers(b)
}

// next finds the moment that an order has reached, counts it, and writes it into the order; "" if nothing is new. name
// stands for it in keys. A cancellation has the name that the original gave it, unless a change was told since the restore.
func (h *handover) next(whole wholeOrder, now map[string]string) (moment, name string) {
	changed := h.changedFields(now)
	cancelled := whole["cancelled"] == true
	version := max(h.version, h.floor) + 1
	switch {
	case h.version == 0: // an order is told as accepted first, even if it has ended since
		moment, name = OrderAccepted, OrderAccepted
		version = 1
		whole["cancelled"] = false
		now["cancelled"] = digestOf(false)
		delete(whole, "reason")
	case len(changed) == 0:
		return "", ""
	case cancelled && !slices.Contains(changed, "cancelled"): // its end was told, and no change matters after that
		return "", ""
	case cancelled:
		h.cancellations++
		moment, name = OrderCancelled, h.cancellationName(version)
	default:
		moment, name = OrderChanged, fmt.Sprintf("%s.%d-%s", OrderChanged, version, digestOf(now))
		whole["changed"] = changed
	}
	h.version = version
	whole["moment"], whole["version"] = moment, h.version
	return moment, name
}

// changedFields lists the fields that differ from the last version. After a restore that may be any of which the shop tells.
func (h handover) changedFields(now map[string]string) (changed []string) {
	tellAnew := h.unsure() && h.sale != ""
	for _, field := range handedFields {
		isState := field == "cancelled" || field == "on_hold"
		if now[field] != h.told[field] || (tellAnew && !isState) {
			changed = append(changed, field)
		}
	}
	return changed
}

// cancellationName stands in keys for the order's newest cancellation.
func (h handover) cancellationName(version int) string {
	toldSinceRestore := h.floor > 0 && !h.unsure()
	switch {
	case toldSinceRestore:
		return fmt.Sprint(endedAgain, version)
	case h.cancellations > 1:
		return fmt.Sprintf("%s.%d", OrderCancelled, h.cancellations)
	}
	return OrderCancelled
}

const (
	// IsHandover selects the tickets of rules on orders, whose keys are such as courier:order.accepted:ORD-1.
	IsHandover = `substr(idempotency_key, length(effect_type) + 1, 7) = ':order.'`
	// By outbox_order_id.
	sqlOpenHandovers = `SELECT ` + outbox.TicketColumns + ` FROM outbox WHERE aggregate_id = $1 AND ` + IsHandover + ` AND ` + outbox.IsUnfinished + ` ORDER BY id`
	// Without ids, since an optimistic transaction does not know those of its own tickets.
	sqlWaitingHandovers = `SELECT effect_type, idempotency_key FROM outbox WHERE aggregate_id = $1 AND ` + IsHandover + ` AND +status = 'pending' ORDER BY id`
)

// momentOf is the moment of a ticket that hands an order on, or "".
func momentOf(t outbox.Ticket) string {
	for _, moment := range []string{OrderAccepted, OrderChanged, OrderCancelled} {
		if strings.HasPrefix(t.Key, t.EffectType+":"+moment) {
			return moment
		}
	}
	return ""
}

// addHandovers adds a moment's tickets to the outbox, each behind the unfinished ones of its system.
func (tx *Tx) addHandovers(orderID, moment, name string, whole wholeOrder) error {
	rules, err := tx.orderRules()
	if err != nil {
		return err
	}
	open, err := db.Collect(tx.sql, sqlOpenHandovers, []any{orderID}, outbox.ScanTicket)
	if err != nil {
		return err
	}
	payload, err := json.Marshal(whole)
	if err != nil {
		return err
	}
	for _, r := range rules {
		if r.On != moment {
			continue
		}
		t := outbox.NewTicket{AggregateID: orderID, EffectType: r.Ticket, Payload: string(payload), Key: r.Ticket + ":" + name + ":" + orderID}
		if err := operator.AddInTurn(tx.outboxTx, t, rules.before(r.Ticket, open)); err != nil {
			return err
		}
	}
	return nil
}

// before returns the ids of those of an order's open handovers that a new one of an effect must wait for.
func (all orderRules) before(effect string, open []outbox.Ticket) (earlier []int64) {
	for _, t := range open {
		if all.related(t.EffectType, effect) {
			earlier = append(earlier, t.ID)
		}
	}
	return earlier
}

// handoversBeforeCopy returns the tickets that the copy of a ticket must wait for, if that hands an order on.
func (tx *Tx) handoversBeforeCopy(t outbox.Ticket) ([]int64, error) {
	if momentOf(t) == "" {
		return nil, nil
	}
	rules, err := tx.orderRules()
	if err != nil {
		return nil, err
	}
	open, err := db.Collect(tx.sql, sqlOpenHandovers, []any{t.AggregateID}, outbox.ScanTicket)
	return rules.before(t.EffectType, open), err
}

// gateHandover says why a ticket must not hand its order on, or returns the zero value. An order that has ended, or is on
// hold, still goes out where a rule will tell of that. key is that of t, or of a step of its run.
func (tx *Tx) gateHandover(b *OrderBook, t outbox.Ticket, key string) (book.Stop, error) {
	h, found, err := tx.handover(b.OrderID)
	if err != nil {
		return book.Stop{}, err
	}
	moment := momentOf(t)
	if !found || moment == OrderCancelled {
		return book.Stop{}, nil
	}
	rules, err := tx.orderRules()
	if err != nil {
		return book.Stop{}, err
	}
	ended := b.Ended() != ""
	buyerDropped := h.buyerDigest != "" && h.buyer == ""
	var objection book.Stop
	switch {
	case ended && !rules.tell(t.EffectType, OrderCancelled):
		objection = book.Stop{Ground: book.ForUntoldEnd, Text: "this order was " + b.Ended() + ", and no rule on " + OrderCancelled + " would tell of that"}
	case moment == OrderAccepted && b.Stopped && !ended:
		objection = book.Stop{Ground: book.ForDispute, Text: "the customer disputes the payment of this order"}
	case b.OnHold && !ended && !rules.tell(t.EffectType, OrderChanged):
		objection = book.Stop{Ground: book.ForUntoldHold, Text: "this order is on hold at the shop, and no rule on " + OrderChanged + " would tell of that"}
	case moment == OrderAccepted && buyerDropped:
		objection = book.Stop{Ground: book.ForNoAddress, Text: "the address of this order is no longer kept"}
	case moment == OrderAccepted && !ended && h.lacksStreet():
		objection = book.Stop{Ground: book.ForNoStreet, Text: "this order is to be shipped, and the shop gave no street for it"}
	}
	if outbox.IsStepKey(key) {
		objection = cmp.Or(b.objectionToStep(t), objection)
		key = cmp.Or(b.confirmedKeyOfRun(t), key)
	}
	return b.StopOfHandover(key, objection), nil
}

// isOutdatedHandover reports whether a done ticket told an earlier version of an order that has had a cancellation. The
// receiver would take a copy as new, and no later ticket would put that right.
func (tx *Tx) isOutdatedHandover(t outbox.Ticket) (bool, error) {
	if t.Status != outbox.StatusDone || momentOf(t) == "" {
		return false, nil
	}
	h, _, err := tx.handover(t.AggregateID)
	if err != nil {
		return false, err
	}
	if h.cancellations == 0 {
		return false, nil
	}
	whole, err := tx.Ticket(t.ID) // t may lack its payload
	if err != nil {
		return false, err
	}
	var told struct {
		Version int `json:"version"`
	}
	_ = json.Unmarshal([]byte(whole.Payload), &told) // without a version it counts as the oldest
	return told.Version < h.version, nil
}

// stopHandovers ends the waiting tickets that the gate would refuse.
func (tx *Tx) stopHandovers(b *OrderBook) error {
	waiting, err := db.Collect(tx.sql, sqlWaitingHandovers, []any{b.OrderID}, func(scan func(...any) error, t *outbox.Ticket) error {
		return scan(&t.EffectType, &t.Key)
	})
	if err != nil {
		return err
	}
	for _, t := range waiting {
		if momentOf(t) == "" {
			continue
		}
		stop, err := tx.gateHandover(b, t, t.Key)
		if err != nil {
			return err
		}
		if stop.Ground == "" {
			continue
		}
		t, _, err = outbox.TicketByKey(tx.outboxTx, t.Key) // for its id
		if err != nil {
			return err
		}
		if _, err := tx.stopTicket(t, asStopped(whyStopped(stop))); err != nil {
			return err
		}
	}
	return nil
}
