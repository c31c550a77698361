package shop

import (
	"time"

	"comanda/schema/health"
)

const (
	// webhookWithin is how long after the list a webhook may bring the same order. WooCommerce sends its own from a queue.
	webhookWithin = 10 * time.Minute
	// silentFrom missed webhooks in a row are reported. Every vendor loses a single one now and then.
	silentFrom = 2
	// failsFrom failed reads in a row are reported, which is after three minutes.
	failsFrom = 3
	// servedWithin is twice the time between two signs of life.
	servedWithin = 2 * time.Hour
)

// Served reports whether a server has had this source of late.
func (s Source) Served(now int64) bool { return now-s.SeenAt <= servedWithin.Milliseconds() }

// ReliesOnList reports whether new orders must be expected from the list alone.
func (s Source) ReliesOnList() bool { return s.ByList || s.MissedWebhooks > 0 }

// ListFails reports that no orders arrive, because the list that brings them can't be read.
func (s Source) ListFails() bool { return s.ReliesOnList() && s.PullFailures >= failsFrom }

// WebhookSilent reports that the list finds orders while no webhook arrives.
func (s Source) WebhookSilent() bool { return s.MissedWebhooks >= silentFrom }

// HasGap reports that orders may be missing, because the vendor's list did not go back far enough.
func (s Source) HasGap() bool { return s.GapTo != 0 }

// Problems has ListFails, WebhookSilent and HasGap. It quotes nothing of the vendor's, since /readyz is open to all.
func (s Source) Problems() (all health.List) {
	if s.ListFails() {
		all = append(all, health.New(health.ListFails, s.Name))
	}
	if s.WebhookSilent() {
		all = append(all, health.New(health.WebhookSilent, s.Name))
	}
	if s.HasGap() {
		at := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
		all = append(all, health.New(health.ListGap, s.Name, "From", at(s.GapFrom), "To", at(s.GapTo), "FromMS", s.GapFrom, "ToMS", s.GapTo))
	}
	return all
}

// CloseGap notes that a person has seen to the gap of a source's list that ends at to. It reports false if the source has
// no such gap: another person was faster, or it has grown since it was shown.
func (tx *Tx) CloseGap(who, source string, to int64) (bool, error) {
	s, _, err := tx.OpenSource(source)
	if err != nil {
		return false, err
	}
	if !s.HasGap() || s.GapTo != to {
		return false, nil
	}
	days := time.UnixMilli(s.GapFrom).UTC().Format(time.DateOnly) + " – " + time.UnixMilli(s.GapTo).UTC().Format(time.DateOnly)
	s.GapFrom, s.GapTo = 0, 0
	if err := tx.PutSource(s); err != nil {
		return false, err
	}
	return true, tx.Log(who, "unread days seen", "source "+source, days)
}

// All by ranges of the deliveries' primary key.
const (
	sqlNewestWebhook = `SELECT coalesce(max(id), 0) FROM deliveries WHERE id >= $2 AND source || '' = $1 AND came_by = 'webhook'`
	sqlNewestBefore  = `SELECT coalesce(max(id), 0) FROM deliveries WHERE id >= $1 AND received_at < $2`
	// An order counts if its webhook could have come: it was paid after the last start or outage (list_at), and found
	// within $4, so the machine did not sleep.
	sqlMissedWebhooks = `SELECT count(DISTINCT d.order_id) FROM deliveries AS d
	WHERE d.id >= $2 AND d.id <= $3 AND d.source || '' = $1 AND d.state || '' IN ('decided', 'held')
	AND EXISTS (SELECT 1 FROM sales AS s WHERE s.order_id = d.order_id AND s.came_by = 'pull' AND d.received_at - s.paid_at < $4
		AND s.paid_at > (SELECT list_at FROM sources WHERE name = $1 AND list_state = 'read'))
	AND NOT EXISTS (SELECT 1 FROM deliveries AS w WHERE w.order_id = d.order_id AND w.order_id <> '' AND w.came_by = 'webhook')`
)

// CountMissedWebhooks brings s.MissedWebhooks up to date, for the caller to write. Any webhook of the source sets it to 0.
// pace is the longest time between two reads of its list.
func (tx *Tx) CountMissedWebhooks(s *Source, pace time.Duration) error {
	var heard, to, missed int64
	if s.CountFrom == 0 { // a source's past is not searched
		_, err := tx.sql.Find(sqlNewestDelivery, nil, &s.CountFrom)
		s.CountFrom++
		return err
	}
	if _, err := tx.sql.Find(sqlNewestWebhook, []any{s.Name, s.CountFrom}, &heard); err != nil {
		return err
	}
	if heard > 0 {
		s.MissedWebhooks, s.CountFrom = 0, heard+1
	}
	if _, err := tx.sql.Find(sqlNewestBefore, []any{s.CountFrom, tx.Now() - webhookWithin.Milliseconds()}, &to); err != nil {
		return err
	}
	if to == 0 { // the webhooks of the newer orders may still come
		return nil
	}
	_, err := tx.sql.Find(sqlMissedWebhooks, []any{s.Name, s.CountFrom, to, 2 * max(pace, webhookWithin).Milliseconds()}, &missed)
	s.MissedWebhooks += missed
	s.CountFrom = to + 1
	return err
}
