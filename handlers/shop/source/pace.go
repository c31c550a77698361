package source

import (
	"fmt"
	"time"
)

// Allowance is how many requests a vendor lets an account make.
type Allowance struct {
	Requests int      `toml:"requests"`
	Per      Duration `toml:"per"`
	PerOrder int      `toml:"per-order"` // where orders raise it: it is so many for each order of that time, and at least Requests
}

// String is the allowance of an account without orders: "10000 requests in 30 days".
func (a Allowance) String() string {
	const day = 24 * time.Hour
	if a.Per.Duration > day && a.Per.Duration%day == 0 {
		return fmt.Sprintf("%d requests in %d days", a.Requests, a.Per.Duration/day)
	}
	return fmt.Sprintf("%d requests in %s", a.Requests, a.Per.Duration)
}

func (a *Allowance) usable() bool { return a != nil && a.Requests > 0 && a.Per.Duration > 0 }

// The times between two reads, where neither every nor an allowance says otherwise.
const (
	reliedOnPace = time.Minute
	besidePace   = 15 * time.Minute // beside a webhook that works
)

// The reads of an idle shop take nine tenths of an allowance at most. Half of the rest is for the quick reads after an
// order, and half for its look-up, its refunds and the tokens.
const (
	idleShare  = 0.9
	quickShare = 0.05
)

// Pace is the longest time between two reads of the list. It is short while the list is relied on for new orders, as far
// as the vendor's allowance lets it be. A written every is kept whatever that says.
func (c Config) Pace(reliedOn bool) time.Duration {
	if c.Pull.Every.Given {
		return c.Pull.Every.Duration
	}
	if reliedOn {
		return max(reliedOnPace, c.Pull.allowedPace())
	}
	return max(besidePace, c.Pull.allowedPace())
}

// QuickPace is the pace of a list that is relied on, and for how long it lasts after an order. That is 0 where Pace is
// as quick, or where an order earns no further requests.
func (c Config) QuickPace() (pace, lasts time.Duration) {
	p := c.Pull
	if p.Every.Given || p.allowedPace() <= reliedOnPace {
		return c.Pace(true), 0
	}
	reads := int(quickShare*float64(p.Allowance.PerOrder)) / p.requestsPerRead()
	return reliedOnPace, time.Duration(reads) * reliedOnPace
}

// allowedPace is the shortest pace in whole minutes that keeps an idle shop within its share of the allowance.
func (p *Pull) allowedPace() time.Duration {
	a := p.Allowance
	if !a.usable() {
		return 0
	}
	reads := idleShare * float64(a.Requests) / float64(p.requestsPerRead())
	exact := time.Duration(float64(a.Per.Duration) / reads)
	return (exact + time.Minute - 1).Truncate(time.Minute)
}

// requestsPerRead is the most that a read without news takes: one page of each list.
func (p *Pull) requestsPerRead() int {
	n := 1
	for _, further := range []*RefundList{p.Refunds, p.Disputes, p.Trash} {
		if further != nil {
			n++
		}
	}
	return n
}

// PaceWarning says that a written every takes more requests than the vendor allows an idle shop. It is "" if it does not.
func (c Config) PaceWarning() string {
	if !c.Pulls() || !c.Pull.Every.Given || !c.Pull.Allowance.usable() {
		return ""
	}
	a, every := c.Pull.Allowance, c.Pull.Every.Duration
	requests := float64(c.Pull.requestsPerRead()) * float64(a.Per.Duration) / float64(every)
	if requests <= float64(a.Requests) {
		return ""
	}
	return fmt.Sprintf("the source %s has every = %q, which takes %.0f requests where its vendor allows an idle shop %s: leave every out, and the pace stays within that",
		c.Name, every, requests, a)
}

// checkBounds refuses an allowance or a history that says nothing.
func (c Config) checkBounds(all *problems) {
	p := c.Pull
	if p == nil {
		return
	}
	if p.Allowance != nil && (!p.Allowance.usable() || p.Allowance.PerOrder < 0) {
		all.add("pull", "allowance needs requests and per, both above 0: write it like { requests = 300, per = \"5m\" }")
	}
	refusal := p.HistoryStatus >= 400 && p.HistoryStatus < 500
	if p.HistoryStatus != 0 && (!refusal || p.History.Duration == 0) {
		all.add("pull", "history-status is a status from 400 to 499, and needs history, such as \"720h\"")
	}
}
