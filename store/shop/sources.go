package shop

import (
	"comanda/store/db"
	"comanda/store/outbox"
)

// Source is the stored state of one [[source]]. Times are Unix milliseconds.
type Source struct {
	Name      string `json:"name"`
	LiveAt    *int64 `json:"live_at"`    // the first start without a trial
	BackAt    int64  `json:"back_at"`    // the end of the last long stop, or 0
	SeenAt    int64  `json:"seen_at"`    // the last sign of life, at most an hour old in a running server
	PulledAt  int64  `json:"pulled_at"`  // the beginning of the last pull that ended whole, or 0; minutes old while the list is relied on
	PullAt    int64  `json:"pull_at"`    // when another server may pull
	PullError string `json:"pull_error"` // why the last pull did not end whole, or ""
	Mapping   string `json:"-"`          // the fingerprint of the expressions by which stored orders were read
	MappedAt  int64  `json:"-"`          // the first start with those expressions

	ByList         bool  `json:"by_list"`         // it has no webhook
	PullFailures   int64 `json:"pull_failures"`   // in a row
	MissedWebhooks int64 `json:"missed_webhooks"` // orders that only the list has brought since the last webhook
	CountFrom      int64 `json:"-"`               // the first delivery that MissedWebhooks has not counted; 0 before the first count

	PaceMS     int64  `json:"pace_ms"`     // the longest time between two reads of its list, and so how late an order can be; 0 without one
	GapFrom    int64  `json:"gap_from"`    // the beginning of a time that the vendor's list no longer had, or 0
	GapTo      int64  `json:"gap_to"`      // its end; both are 0 again once a person has seen to it
	ListDenied string `json:"list_denied"` // why its list of refunds or disputes is not read, or ""

	// LiveInDoubt says that LiveAt has been seen in the future, so the true go-live may be earlier. It outlasts a correction.
	LiveInDoubt bool `json:"-"`

	// ByShop says that a new PulledAt or BackAt is by the shop's clock, so that it does not follow ours.
	ByShop bool `json:"-"`
}

const sourceColumns = `name, live_at, back_at, seen_at, pulled_at, pull_at, pull_error, mapping, mapped_at,
	by_list = 1, pull_failures, missed_webhooks, count_from, pace_ms, gap_from, gap_to, list_denied, live_in_doubt = 1`

func scanSource(scan func(...any) error, s *Source) error {
	return scan(&s.Name, &s.LiveAt, &s.BackAt, &s.SeenAt, &s.PulledAt, &s.PullAt, &s.PullError, &s.Mapping, &s.MappedAt,
		&s.ByList, &s.PullFailures, &s.MissedWebhooks, &s.CountFrom, &s.PaceMS, &s.GapFrom, &s.GapTo, &s.ListDenied, &s.LiveInDoubt)
}

const (
	sqlSource  = `SELECT ` + sourceColumns + ` FROM sources WHERE name = $1`
	sqlSources = `SELECT ` + sourceColumns + ` FROM sources ORDER BY name`
)

// Source returns the state of a source; false before its first start.
func (tx *Tx) Source(name string) (Source, bool, error) {
	return db.First(tx.sql, sqlSource, []any{name}, scanSource)
}

// usualClockError is the most by which two clocks that count as right differ, in milliseconds. The inbox allows the same.
const usualClockError = 60_000

// OpenSource is Source for a transaction that goes on to write the row. Its times have followed the last step of the
// clock, and none is in the future of a clock that is kept right: a wrong clock of an earlier boot wrote those.
func (tx *Tx) OpenSource(name string) (Source, bool, error) {
	if err := outbox.FollowClock(tx.outboxTx); err != nil {
		return Source{}, false, err
	}
	s, found, err := tx.Source(name)
	if s.LiveAt != nil && *s.LiveAt > tx.Now()+usualClockError {
		s.LiveInDoubt = true
	}
	if outbox.Synchronised(tx.outboxTx) {
		s.BackAt, s.SeenAt, s.MappedAt = min(s.BackAt, tx.Now()), min(s.SeenAt, tx.Now()), min(s.MappedAt, tx.Now())
		if s.LiveAt != nil {
			*s.LiveAt = min(*s.LiveAt, tx.Now())
		}
	}
	return s, found, err
}

// Sources lists the sources that ever were in use.
func (tx *Tx) Sources() ([]Source, error) { return db.Collect(tx.sql, sqlSources, nil, scanSource) }

// A time that has changed names the boot whose clock it follows, or none if it is known to be right.
const sqlPutSource = `INSERT INTO sources (name, live_at, back_at, seen_at, pulled_at, pull_at, pull_error, mapping, live_boot, back_boot, seen_boot, pulled_boot, mapped_at,
	by_list, pull_failures, missed_webhooks, count_from, pace_ms, gap_from, gap_to, list_denied, live_in_doubt)
	VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $11, $10, $11, $12, $13, $14, $15, $16, $17, $18, $19, $20, $21)
	ON CONFLICT (name) DO UPDATE SET pull_at = excluded.pull_at, pull_error = excluded.pull_error, mapping = excluded.mapping, mapped_at = excluded.mapped_at,
	by_list = excluded.by_list, pull_failures = excluded.pull_failures, missed_webhooks = excluded.missed_webhooks, count_from = excluded.count_from,
	pace_ms = excluded.pace_ms, gap_from = excluded.gap_from, gap_to = excluded.gap_to, list_denied = excluded.list_denied,
	live_in_doubt = excluded.live_in_doubt,
	live_boot   = CASE WHEN sources.live_at IS NOT DISTINCT FROM excluded.live_at THEN sources.live_boot ELSE excluded.live_boot END, live_at = excluded.live_at,
	back_boot   = CASE WHEN sources.back_at = excluded.back_at     THEN sources.back_boot   ELSE excluded.back_boot   END, back_at   = excluded.back_at,
	seen_boot   = CASE WHEN sources.seen_at = excluded.seen_at     THEN sources.seen_boot   ELSE excluded.seen_boot   END, seen_at   = excluded.seen_at,
	pulled_boot = CASE WHEN sources.pulled_at = excluded.pulled_at THEN sources.pulled_boot ELSE excluded.pulled_boot END, pulled_at = excluded.pulled_at`

// PutSource writes the state of a source. The caller has read it in the same transaction.
func (tx *Tx) PutSource(s Source) error {
	boot, _ := tx.db.AgeClock()
	liveBoot, pulledBoot := boot, boot
	if outbox.Synchronised(tx.outboxTx) {
		liveBoot, pulledBoot = "", ""
	}
	if s.ByShop {
		pulledBoot = ""
	}
	byList := 0
	if s.ByList {
		byList = 1
	}
	liveInDoubt := 0
	if s.LiveInDoubt {
		liveInDoubt = 1
	}
	_, err := tx.sql.Exec(sqlPutSource, s.Name, s.LiveAt, s.BackAt, s.SeenAt, s.PulledAt, s.PullAt, s.PullError, s.Mapping, liveBoot, boot, pulledBoot, s.MappedAt,
		byList, s.PullFailures, s.MissedWebhooks, s.CountFrom, s.PaceMS, s.GapFrom, s.GapTo, s.ListDenied, liveInDoubt)
	return err
}

// The times of this boot were taken by the clock as it stood before it was set.
const (
	sqlStepSources = `UPDATE sources SET
	live_at   = live_at + CASE WHEN live_boot = $2 THEN $1 ELSE 0 END,
	back_at   = back_at + CASE WHEN back_boot = $2 AND back_at > 0 THEN $1 ELSE 0 END,
	seen_at   = seen_at + CASE WHEN seen_boot = $2 THEN $1 ELSE 0 END,
	pulled_at = pulled_at + CASE WHEN pulled_boot = $2 AND pulled_at > 0 THEN $1 ELSE 0 END,
	list_at = list_at + $1, pull_at = 0`
	sqlStepDeliveries = `UPDATE deliveries SET due_at = max(1, due_at + $1) WHERE state = 'waiting' AND due_at > 0`
)

// stepSources has the times of sources, and the waits of deliveries, follow the clock by step milliseconds.
func (tx *Tx) stepSources(step int64, boot string) error {
	if _, err := tx.sql.Exec(sqlStepSources, step, boot); err != nil {
		return err
	}
	_, err := tx.sql.Exec(sqlStepDeliveries, step)
	return err
}
