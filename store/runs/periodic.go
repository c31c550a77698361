package runs

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"slices"
	"time"

	"comanda/schema/schedule"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// Periodic is a table [[periodic]] of the settings: a ticket for each slot of a schedule.
type Periodic struct {
	Name   string `toml:"name" json:"name"`
	Cron   string `toml:"cron" json:"cron"`
	Ticket string `toml:"ticket" json:"ticket"` // an effect or a workflow

	// Overlap is "skip" if a slot gets no ticket while the entry's last ticket or run is unfinished. The default is "allow".
	Overlap string `toml:"overlap" json:"overlap,omitempty"`
}

// Schedule is a Periodic as all processes of a database share it.
type Schedule struct {
	Periodic
	Zone     string // the name of the shop's time zone; "" and "Local" stand for a machine's: see Location
	ServedAt int64  // no slot up to this time gets a ticket any more; Unix milliseconds

	zoneRules string
	lastKey   string
}

// LastSlot returns the latest slot that has got a ticket, with that ticket's key. Without one the key is "".
func (s Schedule) LastSlot() (slot time.Time, key string) {
	return form.SlotOf(s.lastKey), s.lastKey
}

// A new schedule begins now, so it has no missed slot.
const sqlSetPeriodic = `INSERT INTO periodic (name, cron, effect_type, zone, served_at, overlap) VALUES ($1, $2, $3, $4, $5, $6)
	ON CONFLICT (name) DO UPDATE SET cron = excluded.cron, effect_type = excluded.effect_type, overlap = excluded.overlap,
	zone = coalesce(nullif(excluded.zone, ''), periodic.zone),
	served_at = CASE WHEN periodic.cron = excluded.cron AND excluded.zone IN ('', periodic.zone) THEN periodic.served_at ELSE excluded.served_at END`

// SetPeriodic records the schedules of a start. A process that does not know the shop's time zone gives "", which keeps
// the recorded one.
func (tx *Tx) SetPeriodic(all []Periodic, zone string) error {
	for _, p := range all {
		if err := tx.sql.Do(sqlSetPeriodic, p.Name, p.Cron, p.Ticket, zone, tx.sql.Now(), p.Overlap); err != nil {
			return err
		}
	}
	return nil
}

const sqlSchedules = `SELECT name, cron, effect_type, zone, served_at, overlap, zone_rules, last_key FROM periodic ORDER BY name`

// Schedules lists the schedules by name.
func (tx *Tx) Schedules() ([]Schedule, error) {
	return db.Collect(tx.sql, sqlSchedules, nil, func(scan func(...any) error, s *Schedule) error {
		return scan(&s.Name, &s.Cron, &s.Ticket, &s.Zone, &s.ServedAt, &s.Overlap, &s.zoneRules, &s.lastKey)
	})
}

const sqlServeSchedule = `UPDATE periodic SET served_at = $5 WHERE name = $1 AND cron = $2 AND zone = $3 AND served_at = $4`

// ServeSchedule notes that a schedule has been served up to now, and adds the ticket of a slot unless that is the zero time or
// overlaps the last one. served is false if another process has served or changed the schedule since it was read.
func (tx *Tx) ServeSchedule(s Schedule, now, slot time.Time) (served, overlaps bool, err error) {
	n, err := tx.sql.Exec(sqlServeSchedule, s.Name, s.Cron, s.Zone, s.ServedAt, now.UnixMilli())
	if err != nil {
		return false, false, err
	}
	if n == 0 || slot.IsZero() {
		return n > 0, false, nil
	}
	overlaps, err = tx.wouldOverlap(s)
	if err != nil {
		return false, false, err
	}
	if overlaps {
		outbox.LogOnCommit(tx.outbox, "a periodic slot is skipped, since the last one is unfinished", "name", s.Name, "slot", slot, "key", s.lastKey)
		return true, true, nil
	}
	return true, false, tx.addSlot(s, slot)
}

const sqlIsUnfinished = `SELECT 1 FROM outbox WHERE idempotency_key = $1
	AND (` + outbox.IsUnfinished + ` OR (SELECT ended_at IS NULL FROM runs WHERE runs.id = outbox.id))
	UNION ALL SELECT 1 FROM runs WHERE first_key = $1 AND next_id IS NULL AND ended_at IS NULL`

func (tx *Tx) wouldOverlap(s Schedule) (bool, error) {
	if s.Overlap != "skip" {
		return false, nil
	}
	return tx.sql.Find(sqlIsUnfinished, []any{s.lastKey}, new(int64))
}

const sqlSetLastKey = `UPDATE periodic SET last_key = $2 WHERE name = $1`

func (tx *Tx) addSlot(s Schedule, slot time.Time) error {
	key := form.PeriodicKey(s.Name, slot)
	payload, _ := json.Marshal(map[string]string{"name": s.Name, "slot": slot.Format(time.RFC3339)}) // texts always can be
	tickets, err := tx.outbox.InsertTickets(outbox.NewTicket{AggregateID: s.Name, EffectType: s.Ticket, Payload: string(payload), Key: key})
	if err != nil {
		return err
	}
	if tickets == 0 {
		return nil
	}
	if err := tx.sql.Do(sqlSetLastKey, s.Name, key); err != nil {
		return err
	}
	return outbox.PresumeSlotSent(tx.outbox, key, slot)
}

// NextSlot is the first slot of the schedule after a time, or the zero time.
func (s Schedule) NextSlot(after time.Time) (time.Time, error) {
	zone, err := s.Location()
	if err != nil {
		return time.Time{}, err
	}
	slots, err := schedule.ParseSlots(s.Cron)
	if err != nil {
		return time.Time{}, err
	}
	return slots.Next(after.In(zone)), nil
}

// A machine's time zone often has no name, as in a container with a copy of /etc/localtime. So its rules are stored.

// Location returns the time zone in which all processes read the schedule.
func (s Schedule) Location() (*time.Location, error) {
	name := cmp.Or(s.Zone, "Local")
	if name != "Local" || s.zoneRules == "" {
		return time.LoadLocation(name)
	}
	data, err := base64.StdEncoding.DecodeString(s.zoneRules)
	if err != nil {
		return nil, err
	}
	return time.LoadLocationFromTZData(name, data)
}

// ZoneRules returns a zone's offsets from 2020 to 2100 as a TZif file (RFC 9636) in base64.
func ZoneRules(zone *time.Location) string {
	var offsets []int
	var times, indexes []byte
	previous := -1
	for at := time.Date(2020, time.January, 1, 0, 0, 0, 0, zone); !at.IsZero() && at.Year() < 2100; at = nextZoneBound(at) {
		_, offset := at.Zone()
		if !slices.Contains(offsets, offset) {
			offsets = append(offsets, offset)
		}
		index := slices.Index(offsets, offset)
		if index != previous {
			times = binary.BigEndian.AppendUint64(times, uint64(at.Unix()))
			indexes = append(indexes, byte(index))
		}
		previous = index
	}
	file := slices.Concat(tzifHeader(0, 0, 0), tzifHeader(len(indexes), len(offsets), 1), times, indexes) // the 32-bit block is empty
	for _, offset := range offsets {
		const isSummerTime, nameIndex = 0, 0
		file = append(binary.BigEndian.AppendUint32(file, uint32(offset)), isSummerTime, nameIndex)
	}
	const emptyName = 0
	return base64.StdEncoding.EncodeToString(append(file, emptyName))
}

// nextZoneBound is the zero time if the offset never changes again.
func nextZoneBound(at time.Time) time.Time {
	_, end := at.ZoneBounds()
	if !end.IsZero() && !end.After(at) { // beyond a zone's listed changes, Go ends even a leap year after 365 days
		return end.Add(24 * time.Hour)
	}
	return end
}

func tzifHeader(transitions, offsets, nameBytes int) []byte {
	header := append([]byte("TZif2"), make([]byte, 15)...)
	for _, count := range []int{0, 0, 0, transitions, offsets, nameBytes} {
		header = binary.BigEndian.AppendUint32(header, uint32(count))
	}
	return header
}
