package deploy

import (
	"cmp"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

func (s Settings) role() string {
	if s.IsLibrary {
		return "library"
	}
	if s.IsServer {
		return "server"
	}
	return "relay"
}

const (
	sqlStoredZone = `SELECT zone, zone_rules FROM periodic WHERE role <> 'library' ORDER BY zone DESC LIMIT 1`
	sqlSetRole    = `UPDATE periodic SET role = $2 WHERE name = $1`
	// Other rules are another schedule, which adds nothing for the past.
	sqlSetZoneRules = `UPDATE periodic SET zone_rules = $1, served_at = CASE WHEN zone_rules <> '' AND zone IN ('', 'Local') THEN $2 ELSE served_at END
	WHERE zone_rules <> $1 AND role <> 'library'`
)

// applyPeriodic stores the schedules of the running processes. Those of appliances all get one time zone.
func (d *Deployment) applyPeriodic(tx *outbox.Tx, running []process, isStart bool) error {
	var storedZone, rules string
	if _, err := outbox.SQL(tx).Find(sqlStoredZone, nil, &storedZone, &rules); err != nil {
		return err
	}
	appliances, _ := byKind(running)
	zone := storedZone
	for _, p := range appliances {
		if len(p.Periodic) > 0 {
			zone = cmp.Or(p.Zone, zone)
		}
	}
	names, err := setEntries(tx, running, zone)
	if err != nil {
		return err
	}
	if err := forgetEntries(tx, running, names); err != nil {
		return err
	}
	if len(names) == 0 || len(appliances) == 0 {
		return nil
	}
	if rules == "" || (isStart && d.setsMachineZone(appliances, storedZone)) {
		rules = runs.ZoneRules(time.Local)
	}
	return outbox.SQL(tx).Do(sqlSetZoneRules, rules, tx.Now())
}

// setsMachineZone reports whether this machine's zone replaces the stored one. A rolling deploy keeps the zone, and a relay
// leaves it to a server.
func (d *Deployment) setsMachineZone(running []process, storedZone string) bool {
	hasPeer := slices.ContainsFunc(running, func(p process) bool { return p.holder != d.own.holder && p.IsServer == d.own.IsServer })
	mayChoose := len(d.own.Periodic) > 0 && (d.own.IsServer || storedZone == "")
	return mayChoose && !hasPeer && !d.own.IsLibrary
}

func setEntries(tx *outbox.Tx, running []process, zoneOfShop string) (names []string, err error) {
	for _, p := range slices.Backward(running) {
		zone := zoneOfShop
		if p.IsLibrary {
			zone = p.Zone
		}
		for _, entry := range p.Periodic {
			if slices.Contains(names, entry.Name) {
				continue
			}
			names = append(names, entry.Name)
			if err := runs.In(tx).SetPeriodic([]runs.Periodic{entry}, zone); err != nil {
				return nil, err
			}
			if err := outbox.SQL(tx).Do(sqlSetRole, entry.Name, p.role()); err != nil {
				return nil, err
			}
		}
	}
	return names, nil
}

// An entry of an earlier release has no role.
const sqlForgetEntries = `DELETE FROM periodic WHERE coalesce(nullif(role, ''), 'server') = $2
	AND name NOT IN (SELECT value FROM json_each($1, '$')) AND (role <> 'library' OR effect_type IN (SELECT value FROM json_each($3, '$')))`

// forgetEntries removes the entries that no running process has. One that only a server has must outlast that server's
// downtime, so it takes a process of the same role to remove it. Several Go programs may share a database, so there it
// takes one that has the entry's effect.
func forgetEntries(tx *outbox.Tx, running []process, kept []string) error {
	for _, p := range running {
		lacksSettings, err := outbox.StartedWithoutSettings(tx, len(p.Effects) > 0)
		if err != nil {
			return err
		}
		if lacksSettings {
			continue
		}
		if err := outbox.SQL(tx).Do(sqlForgetEntries, db.TextList(kept), p.role(), db.TextList(p.types())); err != nil {
			return err
		}
	}
	return nil
}
