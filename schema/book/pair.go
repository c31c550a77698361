package book

// pair gives as many reports as possible a refund that fits, and returns each refund's report, or nil. Earlier reports are
// served first.
//
// A report that finds all its refunds taken may have an earlier one move on. The record 51 fits two refunds of 300, and 52
// only the first: 51 moves to the second. Otherwise the sums would depend on which record came first.
func pair(reports, refunds []*entry, fits func(report, refund *entry) bool) []*entry {
	p := pairing{refunds: refunds, fits: fits, taken: make([]*entry, len(refunds)), tried: make([]bool, len(refunds))}
	for _, report := range reports {
		if p.place(report) {
			clear(p.tried) // a way that was a dead end stays one until something has moved
		}
	}
	return p.taken
}

type pairing struct {
	refunds []*entry
	fits    func(report, refund *entry) bool
	taken   []*entry // by each refund's position
	tried   []bool   // its report was asked to move on
}

func (p *pairing) place(report *entry) bool {
	for i, refund := range p.refunds {
		if p.taken[i] == nil && p.fits(report, refund) {
			p.taken[i] = report
			return true
		}
	}
	for i, refund := range p.refunds {
		if p.taken[i] == nil || p.tried[i] || !p.fits(report, refund) {
			continue
		}
		p.tried[i] = true
		if p.place(p.taken[i]) {
			p.taken[i] = report
			return true
		}
	}
	return false
}
