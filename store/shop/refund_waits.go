package shop

import (
	"fmt"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Before the gate is asked, a refund waits for news that may change the answer. Every wait for a server has an end,
// since that server may be down, or may no longer have the source.
const (
	takenWithin  = 30 * time.Second // a running server begins with a wanted list, or with the deliveries that it finds
	listWithin   = 5 * time.Minute  // it ends a list
	unreadWithin = 2 * time.Minute  // it reads a delivery
	freshWithin  = 10 * time.Second // a list that was read so lately tells as much as a webhook would
)

// Waiter is a refund that is ready to be sent.
type Waiter struct {
	Ticket   outbox.Ticket
	Outgoing outbox.Outgoing
	Through  int64         // Wait.Through of its last look, or 0. Later webhooks are not waited for, so no stream of them starves it.
	Running  time.Duration // since the relay's start
	Waited   time.Duration // since it was first put back to wait, or 0
	Keyless  bool          // this send will be without its id until it is answered, and its gateway echoes no key
	Records  bool          // its order's own records are read for this send, if its source can be asked for them
}

// Wait is what a refund waits for.
type Wait struct {
	HasOrder bool         // without one it has no statement, and waits for nothing
	Why      string       // "" if it need not wait
	Cause    outbox.Cause // of Why
	Through  int64        // the newest delivery that counts; 0 while a list is awaited
	Shop     string       // the order's source, if that can be asked for the order's records
	behind   []string
}

// Waits reports whether there is anything to wait for.
func (w Wait) Waits() bool { return w.Cause.Code != "" }

func (w *Wait) await(why outbox.Reason) {
	w.Why = why.Detail
	w.Cause = why.Cause
}

// origin is where a refund's order comes from.
type origin struct {
	exists bool
	source string // "" for an order in comanda's own format
}

// By the primary keys. For an EXISTS, PostgreSQL might hash the whole table.
const sqlOrigins = `SELECT k.value, coalesce((SELECT source FROM sales WHERE order_id = k.value), ''),
	coalesce((SELECT 1 FROM orders WHERE order_id = k.value), (SELECT 1 FROM pruned_orders WHERE order_id = k.value), 0) = 1 FROM json_each($1, '$') AS k`

func (tx *Tx) readOrigins(orderIDs []string) (map[string]origin, error) {
	all := map[string]origin{}
	err := tx.sql.Each(sqlOrigins, []any{TextList(orderIDs)}, func(scan func(...any) error) error {
		var orderID string
		var o origin
		err := scan(&orderID, &o.source, &o.exists)
		all[orderID] = o
		return err
	})
	return all, err
}

// RefundWait only reads. So it does not yet wait for a list that is behind: see WantLists.
func (tx *Tx) RefundWait(r Waiter) (w Wait, err error) {
	batch := tx.preloading()
	order, err := takeRow(&batch.origins, r.Ticket.AggregateID, batch.orders, tx.readOrigins)
	if err != nil {
		return w, err
	}
	own := order.source
	w.HasOrder = order.exists
	if !w.HasOrder {
		return w, nil
	}
	if r.Keyless {
		if err := tx.awaitOtherWithoutID(&w, r); err != nil {
			return w, err
		}
		if w.Waits() {
			return w, nil
		}
	}
	if own != "" {
		if err := tx.awaitSetAside(&w, r.Ticket); err != nil {
			return w, err
		}
		if w.Waits() {
			return w, nil
		}
	}
	sources, err := tx.listenersOf(r, own)
	if err != nil {
		return w, err
	}
	for i, s := range sources {
		if s.name != own || s.records == NoRecords {
			continue
		}
		w.Shop = own
		if r.Records && s.records == WholeRecords { // its list would tell no more
			sources[i].list = NoList
		}
	}
	tx.awaitLists(&w, sources, r)
	if w.Waits() || len(sources) == 0 {
		return w, nil
	}
	err = tx.awaitDeliveries(&w, sources, r, refundAwaitsMessage)
	return w, err
}

// listenersOf lists the sources that may tell of another refund of an order. Any may, if the order has a name that a vendor
// knows. Otherwise only its own does.
func (tx *Tx) listenersOf(r Waiter, own string) ([]listener, error) {
	refs := r.Outgoing.Refs()
	anySource := refs["payment"] != "" || (own == "" && refs["order"] != "")
	if own == "" && !anySource {
		return nil, nil
	}
	sources, err := db.Collect(tx.sql, sqlListeners, []any{silentFrom}, func(scan func(...any) error, s *listener) error {
		return scan(&s.name, &s.seenAt, (*string)(&s.list), &s.listAt, (*string)(&s.records), &s.failed, &s.unheard)
	})
	if err != nil {
		return nil, err
	}
	sources = slices.DeleteFunc(sources, func(s listener) bool { return s.name != own && !anySource })
	if !slices.ContainsFunc(sources, func(s listener) bool { return s.unheard }) {
		return sources, nil
	}
	var createdAt int64
	found, err := tx.sql.Find(sqlTicketCreated, []any{r.Ticket.ID}, &createdAt)
	for i, s := range sources {
		sources[i].unheard = s.unheard && found && createdAt > s.listAt
	}
	return sources, err
}

// WantLists is RefundWait in the transaction that would begin the send. It also asks for the lists that are behind.
func (tx *Tx) WantLists(r Waiter) (Wait, error) {
	w, err := tx.RefundWait(r)
	if err != nil {
		return w, err
	}
	for _, name := range w.behind {
		w.await(awaitsList(name))
		w.Through = 0
		if err := tx.SetListState(name, ListWanted); err != nil {
			return w, err
		}
	}
	return w, nil
}

// listener is a source that may know of an order.
type listener struct {
	name           string
	list           ListState
	records        Records
	seenAt, listAt int64
	failed         bool // the last read of its list has failed
	unheard        bool // no webhook tells of its refunds, and the ticket is younger than listAt
}

const (
	// It names no ticket, so an optimistic transaction asks it once for a whole batch.
	sqlListeners     = `SELECT name, seen_at, list_state, list_at, records, pull_error <> '', by_list = 1 OR missed_webhooks >= $1 FROM sources ORDER BY name`
	sqlTicketCreated = `SELECT created_at FROM outbox WHERE id = $1`
)

// within reports whether a time is that near. One far ahead was written under a wrong clock.
func (tx *Tx) within(at int64, d time.Duration) bool {
	return outbox.Since(tx.outboxTx, at) < d.Milliseconds()
}

func awaitsList(source string) outbox.Reason {
	sentence := "waits until the list of the source " + source + " has been read, which may tell of another refund"
	return outbox.NewReason(sentence, outbox.CauseWaits, "kind", "list_of_source", "source", source)
}

// awaitLists has a refund wait for a list that is about to be read, and notes the lists that should be.
func (tx *Tx) awaitLists(w *Wait, sources []listener, r Waiter) {
	for _, s := range sources {
		aboutToBegin := s.list == ListWanted && tx.within(s.listAt, takenWithin)
		underWay := s.list == ListReading && tx.within(s.listAt, listWithin)
		switch {
		case tx.listIsBehind(s, r):
			w.behind = append(w.behind, s.name)
		case aboutToBegin || underWay:
			w.await(awaitsList(s.name))
		}
	}
}

// listIsBehind reports whether a source's list may have news that a refund has to hear first.
func (tx *Tx) listIsBehind(s listener, r Waiter) bool {
	if s.list != ListRead {
		return s.list == ListBehind
	}
	readBeforeStart := tx.Now()-s.listAt > r.Running.Milliseconds()
	if readBeforeStart { // webhooks were lost while comanda was stopped
		return true
	}
	if tx.within(s.listAt, freshWithin) {
		return false
	}
	// A failed read is an answer only for the refunds that have waited for it.
	failedEarlier := s.failed && !tx.within(s.listAt, r.Waited)
	return failedEarlier || s.unheard
}

const (
	sqlNewestDelivery = `SELECT coalesce(max(id), 0) FROM deliveries`
	// By deliveries_of. A delivery's order is not known until it is mapped. It counts while it is new ($4 to $5), or has
	// just become due ($6 is now), or is due after a start ($7). One that names the order counts until it is overdue.
	sqlUnreadDelivery = `SELECT id FROM deliveries WHERE source = $1 AND state = 'waiting' AND order_id || '' IN ('', $2)
	AND (id <= $3 OR batch <= $3 OR came_by = 'pull')
	AND (received_at BETWEEN $4 AND $5 OR due_at <= $6 AND (due_at >= $4 OR $7) OR order_id || '' = $2 AND due_at >= $4) LIMIT 1`
)

func refundAwaitsMessage(id int64, source string) outbox.Reason {
	sentence := fmt.Sprintf("waits until message %d of the source %s has been read, which may tell of another refund", id, source)
	return outbox.NewReason(sentence, outbox.CauseWaits, "kind", "message", "message", Digits(id), "source", source)
}

func (tx *Tx) awaitDeliveries(w *Wait, sources []listener, r Waiter, why func(id int64, source string) outbox.Reason) error {
	w.Through = r.Through
	if w.Through == 0 {
		if _, err := tx.sql.Find(sqlNewestDelivery, nil, &w.Through); err != nil {
			return err
		}
	}
	near := unreadWithin.Milliseconds()
	for _, s := range sources {
		var id int64
		started := tx.within(s.seenAt, unreadWithin) || r.Running < takenWithin
		unread, err := tx.sql.Find(sqlUnreadDelivery, []any{s.name, r.Ticket.AggregateID, w.Through, tx.Now() - near, tx.Now() + near, tx.Now(), started}, &id)
		if err != nil {
			return err
		}
		if unread {
			w.await(why(id, s.name))
			return nil
		}
	}
	return nil
}

// By deliveries_order.
const sqlSetAsideSince = `SELECT id, source FROM deliveries WHERE order_id = $1 AND order_id <> '' AND state || '' = 'aside'
	AND received_at >= (SELECT created_at FROM outbox WHERE id = $2) LIMIT 1`

// awaitSetAside holds a refund for a later message about its order that could not be used. That may be the shop's word of
// cash, with a sum such as "300,00". Only a person ends this wait, who is told of the message.
func (tx *Tx) awaitSetAside(w *Wait, t outbox.Ticket) error {
	var id int64
	var source string
	found, err := tx.sql.Find(sqlSetAsideSince, []any{t.AggregateID, t.ID}, &id, &source)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}
	sentence := fmt.Sprintf("waits for message %d of the source %s, which was set aside and may tell of another refund: have it read again, or close it", id, source)
	w.await(outbox.NewReason(sentence, outbox.CauseWaits, "kind", "set_aside", "message", Digits(id), "source", source))
	return nil
}

// By outbox_order_id and attempts_unknown. A send that is under way is unknown too.
const sqlWithoutID = `SELECT t.id FROM outbox AS t WHERE t.aggregate_id = $1 AND t.id <> $2 AND ` + outbox.IsRefundType + `
	AND t.status || '' IN ('pending', 'processing', 'review')
	AND (SELECT max(length(receipt)) FROM attempts WHERE ticket_id = t.id AND ` + outbox.IsUnknown + `) = 0 LIMIT 1`

// awaitOtherWithoutID keeps a payment to one refund whose id is not known. With two, nobody could tell whose a new id is.
func (tx *Tx) awaitOtherWithoutID(w *Wait, r Waiter) (err error) {
	var orders []string
	if payment := r.Outgoing.Refs()["payment"]; payment != "" {
		if orders, err = tx.OrdersPaidBy(payment); err != nil {
			return err
		}
	}
	if !slices.Contains(orders, r.Ticket.AggregateID) {
		orders = append(orders, r.Ticket.AggregateID)
	}
	for _, order := range orders {
		var other int64
		found, err := tx.sql.Find(sqlWithoutID, []any{order, r.Ticket.ID}, &other)
		if err != nil {
			return err
		}
		if found {
			sentence := fmt.Sprintf("waits until it is known how ticket %d has ended: this gateway's refunds of one payment can't be told apart", other)
			w.await(outbox.NewReason(sentence, outbox.CauseWaits, "kind", "other_refund", "ticket", Digits(other)))
			return nil
		}
	}
	return nil
}
