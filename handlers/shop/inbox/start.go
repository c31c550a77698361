package inbox

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"time"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/handlers/text/strictjson"
	"comanda/schema/translate"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const (
	defaultCatchUp = 24 * time.Hour
	beatEvery      = time.Hour
	remapped       = 200 // newest decided deliveries of a source that a changed mapping is tried on
)

// Start records the sources in the file, gives each its go-live at its first start without a trial, and tries a changed
// mapping on decided deliveries. Its error refuses the start and says what to do.
func (b *Inbox) Start(ctx context.Context) error {
	return b.StartAfter(ctx, func(*outbox.Tx) error { return nil })
}

// StartAfter is Start in one transaction with first, whose writes the sources must fit. An error undoes both.
func (b *Inbox) StartAfter(ctx context.Context, first func(*outbox.Tx) error) error {
	if err := b.checkMappings(ctx); err != nil {
		return err
	}
	err := b.director.DB.Update(ctx, func(tx *outbox.Tx) error {
		if err := first(tx); err != nil {
			return err
		}
		if err := b.checkReal(tx); err != nil {
			return err
		}
		for _, name := range b.Names() {
			if err := b.sources[name].start(tx); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	b.findTroubles(ctx)
	return nil
}

// start writes a source's row. Its list is due at once, and refunds wait for it.
func (s *Source) start(tx *outbox.Tx) error {
	if s.AddsTickets() { // a row would make the database a shop's
		return nil
	}
	err := s.noteAlive(tx, func(row *shop.Source, now int64) {
		if s.Trial {
			row.LiveAt = nil // a second trial ends in a go-live of its own
		} else if row.LiveAt == nil {
			row.LiveAt, row.LiveInDoubt = &now, false
		}
		row.PullAt = 0
		if row.Mapping != s.fingerprint() {
			row.Mapping, row.MappedAt = s.fingerprint(), now
		}
		row.ByList = s.ByList()
		if row.ByList || !s.hasList() { // it takes both webhooks and a list to find that a webhook is missing
			row.MissedWebhooks, row.CountFrom = 0, 0
		}
		if !s.hasList() {
			row.PullError, row.PullFailures = "", 0
			row.PaceMS, row.ListDenied = 0, ""
			return
		}
		row.PaceMS = s.Pace(row.ReliesOnList()).Milliseconds()
	})
	if err != nil {
		return err
	}
	if err := shop.In(tx).ServeRecords(s.Name, s.records()); err != nil {
		return err
	}
	if s.hasList() {
		return shop.In(tx).SetListState(s.Name, shop.ListWanted)
	}
	return shop.In(tx).SetListState(s.Name, shop.NoList)
}

// CheckSources returns the error with which Start would refuse sources. It writes nothing.
func CheckSources(ctx context.Context, db *store.DB, sources []source.Config, rt http.RoundTripper) error {
	opt := Options{Director: &triage.Director{DB: db}}
	for _, c := range sources {
		s, err := OpenSource(c, rt)
		if err != nil {
			return err
		}
		opt.Sources = append(opt.Sources, s)
	}
	b := New(opt)
	if err := db.View(ctx, b.checkReal); err != nil {
		return err
	}
	return b.checkMappings(ctx)
}

func (b *Inbox) checkMappings(ctx context.Context) error {
	for _, s := range b.sources {
		if err := b.checkMapping(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// checkReal applies the stricter rules for sources that hold once a target is real.
func (b *Inbox) checkReal(tx *outbox.Tx) error {
	targets, err := tx.Targets()
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(targets, outbox.Target.Real) {
		return nil
	}
	refunds := slices.ContainsFunc(targets, func(t outbox.Target) bool { return t.Real() && t.Name == outbox.LedgerRefund })
	var shops []source.Config
	for _, s := range b.order {
		if !s.AddsTickets() {
			shops = append(shops, s.Config)
		}
	}
	b.refundsAll = refunds && len(shops) == 0 && b.director.Credit == nil
	if err := source.FitReal(shops, refunds); err != nil {
		return settingsError{err}
	}
	return nil
}

// beat writes a sign of life about once an hour. A long gap between two shows that the program was stopped or the machine
// slept.
func (l *lane) beat(ctx context.Context) error {
	now := l.now().Round(0) // by the wall clock, which goes on while the machine sleeps
	if now.Sub(l.beaten).Abs() < beatEvery {
		return nil
	}
	if !l.source.AddsTickets() {
		err := l.director.DB.Update(ctx, func(tx *outbox.Tx) error { return l.source.noteAlive(tx, func(*shop.Source, int64) {}) })
		if err != nil {
			return err
		}
	}
	l.beaten = now
	return nil
}

// noteAlive writes a source's sign of life. also may change its row further.
func (s *Source) noteAlive(tx *outbox.Tx, also func(row *shop.Source, now int64)) error {
	row, found, err := shop.In(tx).OpenSource(s.Name)
	if err != nil {
		return err
	}
	now := tx.Now()
	afterLongStop := found && now-row.SeenAt > s.CatchUp.Or(defaultCatchUp).Milliseconds()
	if afterLongStop {
		row.BackAt = now
	}
	row.Name = s.Name
	row.SeenAt = max(row.SeenAt, now)
	also(&row, now)
	return shop.In(tx).PutSource(row)
}

// fingerprint changes with every setting that affects how orders are mapped.
func (s *Source) fingerprint() string {
	sum := sha256.Sum256([]byte(strictjson.Text([]any{s.Each, s.Ask, s.Map, s.MinorUnits, s.With})))
	return fmt.Sprintf("%x", sum[:8])
}

// checkMapping refuses a mapping that gives a decided order another id, since its next delivery would be decided as a new
// order.
func (b *Inbox) checkMapping(ctx context.Context, s *Source) error {
	var newest []shop.Delivery
	err := b.director.DB.View(ctx, func(tx *outbox.Tx) error {
		newest = nil
		row, found, err := shop.In(tx).Source(s.Name)
		if err != nil {
			return err
		}
		if found && s.AddsTickets() {
			return settingsError{translate.Errorf("the source %s has tickets, and the name of an earlier shop's source: rename it", s.Name)}
		}
		changed := found && row.Mapping != s.fingerprint()
		if !changed {
			return nil
		}
		newest, err = decidedBy(tx, s.Name)
		return err
	})
	if err != nil {
		return err
	}
	for _, d := range newest {
		if err := b.checkMapped(ctx, s, d.ID); err != nil {
			return err
		}
	}
	return nil
}

// decidedBy lists the newest deliveries of a source whose orders were decided, or closed by a person.
func decidedBy(tx *outbox.Tx, source string) ([]shop.Delivery, error) {
	decided, err := shop.In(tx).Deliveries(source, shop.DeliveryDecided, 0, remapped)
	if err != nil {
		return nil, err
	}
	closed, err := shop.In(tx).Deliveries(source, shop.DeliveryClosed, 0, remapped)
	if err != nil {
		return nil, err
	}
	withOrder := slices.DeleteFunc(closed, func(d shop.Delivery) bool { return d.OrderID == "" })
	return append(decided, withOrder...), nil
}

// checkMapped maps one decided delivery again, and compares the ids of its order.
func (b *Inbox) checkMapped(ctx context.Context, s *Source, id int64) error {
	r, err := b.storedReading(ctx, s, id)
	if err != nil {
		return err
	}
	if r.delivery.Body == nil { // Forget has dropped it
		return nil
	}
	result, err := b.mapOne(ctx, r)
	if err != nil {
		b.log.Warn("by its changed mapping a message that was decided would be set aside", "source", s.Name, "delivery", id, "error", err)
		return nil
	}
	if result.Kind != mapping.Order {
		return nil
	}
	now := result.Sale.Order.OrderID
	if !order.CameUnder(r.delivery.OrderID, now) {
		return settingsError{translate.Errorf("the source %s has a changed mapping by which the order %s, which was decided, would be %s: its next message would be decided a second time. Put order_id back as it was, or give the source another name", s.Name, r.delivery.OrderID, now)}
	}
	return nil
}
