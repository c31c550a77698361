package prune

import (
	"fmt"

	"comanda/store/outbox"
)

// Retention says how long finished orders are kept whole.
type Retention struct {
	Nightly     bool `json:"nightly"`      // the nightly care prunes
	BodiesDays  int  `json:"bodies_days"`  // bodies and attempts
	TicketsDays int  `json:"tickets_days"` // done tickets
}

func (r Retention) String() string {
	if !r.Nightly {
		return "nightly pruning is off"
	}
	days := "days"
	if r.BodiesDays == 1 {
		days = "day"
	}
	return fmt.Sprintf("nightly pruning is on: bodies and attempts after %d %s, done tickets after %d", r.BodiesDays, days, r.TicketsDays)
}

const (
	sqlRetention    = `SELECT nightly <> 0, bodies_days, tickets_days FROM retention WHERE id = 1`
	sqlSetRetention = `INSERT INTO retention (id, nightly, bodies_days, tickets_days) VALUES (1, $1, $2, $3)
	ON CONFLICT (id) DO UPDATE SET nightly = excluded.nightly, bodies_days = excluded.bodies_days, tickets_days = excluded.tickets_days`
)

// Retention returns the file's setting. A file that has lost it is not pruned.
func (tx *Tx) Retention() (Retention, error) {
	r := Retention{BodiesDays: 30, TicketsDays: 400}
	_, err := tx.sql.Find(sqlRetention, nil, &r.Nightly, &r.BodiesDays, &r.TicketsDays)
	return r, err
}

// SetRetention changes the setting for all processes of the file.
func (tx *Tx) SetRetention(r Retention, who string) error {
	if _, err := tx.sql.Exec(sqlSetRetention, r.Nightly, r.BodiesDays, r.TicketsDays); err != nil {
		return err
	}
	says := outbox.Says("pruning_off")
	if r.Nightly {
		says = outbox.Says("pruning_on", "bodies", fmt.Sprint(r.BodiesDays), "tickets", fmt.Sprint(r.TicketsDays))
	}
	return outbox.LogSaying(tx.outboxTx, who, "pruning set", "", r.String(), says)
}
