package acts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"comanda/store"
	"comanda/store/outbox"
)

// Released is a pending ticket that waits behind one which an act ends, and then behind no other.
type Released struct {
	ID          int64  `json:"id"`
	Key         string `json:"idempotency_key"`
	Effect      string `json:"effect_type"`
	AggregateID string `json:"aggregate_id"`
}

// mostNamed is how many released tickets a sentence names.
const mostNamed = 5

// endsTickets reports whether the act leaves its tickets discarded or done.
func (a Action) endsTickets() bool { return a.kind().EndsTickets(a.Happened) }

// releasedBy reads which tickets the act on these would release. It must come before the act, which removes the turns.
func (a Action) releasedBy(tx *outbox.Tx, ids ...int64) ([]Released, error) {
	if !a.endsTickets() || len(ids) == 0 {
		return nil, nil
	}
	released, err := tx.ReleasedBy(ids)
	if err != nil {
		return nil, err
	}
	return outbox.Map(tx, released, func(id int64) (Released, error) {
		t, err := tx.LightTicket(id)
		return Released{ID: id, Key: outbox.Shortened(t.Key), Effect: outbox.Shortened(t.EffectType), AggregateID: outbox.Shortened(t.AggregateID)}, err
	})
}

// previewConsequences fills in r.Releases and r.Compensation for all of r.Tickets together: two tickets may release one
// that neither does alone, or be steps of one run.
func (a Action) previewConsequences(ctx context.Context, db *store.DB, r *Report) error {
	if !a.endsTickets() {
		return nil
	}
	return db.View(ctx, func(tx *outbox.Tx) (err error) {
		r.Releases, err = a.releasedBy(tx, r.ids()...)
		if err != nil {
			return err
		}
		r.Compensation, err = a.compensationOf(tx, r.Tickets)
		return err
	})
}

// gatherReleases fills in r.Releases after an act. It leaves out a ticket that the same act has ended afterwards.
func (r *Report) gatherReleases() {
	ended := map[int64]bool{}
	var all []Released
	for _, t := range r.Tickets {
		ended[t.ID] = true
		all = append(all, t.releases...)
	}
	r.Releases = slices.DeleteFunc(all, func(t Released) bool { return ended[t.ID] })
	slices.SortFunc(r.Releases, func(a, b Released) int { return cmp.Compare(a.ID, b.ID) })
}

func (r Report) ids() []int64 {
	ids := make([]int64, len(r.Tickets))
	for i, t := range r.Tickets {
		ids[i] = t.ID
	}
	return ids
}

// releasesText is a clause such as "it releases 1 ticket next in line, which will go out: 7 (parcel.ship)".
func (r Report) releasesText() string {
	var names []string
	for _, t := range r.Releases[:min(len(r.Releases), mostNamed)] {
		names = append(names, fmt.Sprintf("%d (%.60s)", t.ID, t.Effect))
	}
	if len(r.Releases) > mostNamed {
		names = append(names, "…")
	}
	return fmt.Sprintf("it releases %s next in line, which will go out: %s", count(len(r.Releases), "ticket"), strings.Join(names, ", "))
}
