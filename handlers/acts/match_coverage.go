package acts

import (
	"crypto/sha256"
	"fmt"

	"comanda/store/outbox"
)

// coverage says which tickets the preview of a Match has covered, in a mark that is short enough to type. Nothing is stored.
//
// Whatever makes a ticket match gets a higher sequence number than all before it. So a ticket that matches at the act,
// and is untouched since the preview, was in the preview. One that was touched is left out, and the others go ahead.
type coverage struct {
	oldest, newest int64 // ids
	changed        int64 // the latest TicketTrace.Changed
	claimed        int64 // a pending ticket with a later claim is not covered

	// The act is refused as a whole if it has more tickets than the preview, or another digest.
	count  int
	digest string
}

func coverageOf(found matches) coverage {
	if len(found.tickets) == 0 {
		return coverage{}
	}
	c := coverage{newest: found.tickets[0].ID, oldest: found.tickets[len(found.tickets)-1].ID}
	for _, t := range found.tickets {
		c.changed = max(c.changed, t.Changed)
		c.claimed = max(c.claimed, t.Claimed)
	}
	// A claimed ticket is not in the preview, and comes back as pending without a new number.
	for _, t := range found.claimed {
		c.claimed = min(c.claimed, max(t.Claimed-1, 0))
	}
	return c
}

func (c coverage) isUntouched(t outbox.TicketTrace) bool {
	triedSince := t.Status == outbox.StatusPending && t.Claimed > c.claimed
	return t.Changed <= c.changed && !triedSince
}

// digest binds a mark to its act, its filter and its confirmation. It also names every refund and change of stock, since
// what their order allows can change while they stay untouched.
func (m Match) digest(tickets []One) string {
	h := sha256.New()
	fmt.Fprintf(h, "%s %t %t %q %q %q", m.Do, m.SendAgain, m.IgnoreLaterRuns, m.Status, m.EffectType, m.AggregateID)
	for _, t := range tickets {
		if !outbox.IsOwnEffect(t.Effect) {
			fmt.Fprintf(h, " %d %s", t.ID, t.Version)
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:6])
}

const coverageFormat = "%x.%x.%x.%x.%x.%s"

func (c coverage) String() string {
	return fmt.Sprintf(coverageFormat, c.oldest, c.newest, c.changed, c.claimed, c.count, c.digest)
}

func parseCoverage(mark string) (c coverage, err error) {
	_, err = fmt.Sscanf(mark, coverageFormat, &c.oldest, &c.newest, &c.changed, &c.claimed, &c.count, &c.digest)
	if err != nil {
		return c, Problem("an act on all tickets that match needs the mark of its preview, as previewed: preview it first")
	}
	return c, nil
}
