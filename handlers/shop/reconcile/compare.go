package reconcile

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"comanda/handlers/text/spreadsheet"
	"comanda/store"
	"comanda/store/views"
)

func (r *Report) compare(ctx context.Context, db *store.DB, st *statement, p period, vendor string) error {
	known, err := ours(ctx, db, slices.Concat(st.lines, st.chargebacks), p, spreadsheet.Key(cmp.Or(r.Layout.Gateway, vendor)))
	if err != nil {
		return err
	}
	refunds := slices.DeleteFunc(slices.Clone(known), func(r *views.Refund) bool { return r.Chargeback })
	r.compareChargebacks(st, known, p)
	made, failed := splitFailed(st.lines)
	m := newMatcher(refunds)
	m.pair(made)
	m.pair(failed)
	expected := r.expected(refunds, m, p, vendor)
	m.guess(made, expected)
	outside := 0
	for _, l := range made {
		kind, refund := m.judge(l)
		if l.at != 0 && !p.has(l.at) && (refund == nil || !p.has(refund.DoneAt)) {
			outside++
			continue
		}
		if refund != nil && refund.How == "local" {
			r.Notes.Add(l.Place, onlySimulated.With(refund.OrderID))
		}
		var order views.NamedOrder
		if len(l.orders) > 0 {
			order = l.orders[0]
		}
		r.add(Finding{Kind: kind, OrderID: order.ID, Number: order.Number, Ours: refund, Theirs: l})
	}
	if outside > 0 {
		r.Notes = append(r.Notes, outsidePeriod.With(outside))
	}
	for _, l := range failed {
		if refund := m.refundOf[l]; refund != nil && refund.DoneAt != 0 {
			r.add(Finding{Kind: Failed, Ours: refund, Theirs: l})
		} else {
			r.Notes.Add(l.Place, failedThere.With(l.Reference))
		}
	}
	for _, refund := range expected {
		if m.lineOf[refund] == nil {
			r.add(Finding{Kind: absence(refund, p), Ours: refund})
		}
	}
	slices.SortStableFunc(r.Findings, func(a, b Finding) int { return slices.Index(kinds, a.Kind) - slices.Index(kinds, b.Kind) })
	return nil
}

func absence(refund *views.Refund, p period) Kind {
	switch {
	case refund.DoneAt < p.sureFrom || refund.DoneAt > p.sureTo:
		return AtEdge
	case refund.How == "local":
		return Simulated
	case refund.How == "by hand":
		return ByHand
	case refund.How == views.HowReported:
		return Reported
	}
	return Missing
}

// expected lists the period's refunds, without those of other gateways. The statement's gateway is the chosen one, or
// else its vendor and those of the refunds on it. If these lead to no gateway, no refund is left out.
func (r *Report) expected(refunds []*views.Refund, m *matcher, p period, vendor string) (all []*views.Refund) {
	name, own := spreadsheet.Key(cmp.Or(r.Layout.Gateway, vendor)), map[string]bool{}
	for _, refund := range refunds {
		if refund.Gateway != "" && (m.lineOf[refund] != nil || (name != "" && strings.Contains(spreadsheet.Key(refund.Gateway), name))) {
			own[refund.Gateway] = true
		}
	}
	others := map[string]int{}
	for _, refund := range refunds {
		switch {
		case !p.has(refund.DoneAt) || refund.PastGateway():
		case refund.How == views.HowReported && len(refund.Payments) == 0: // a till's sale, paid at no gateway
		case refund.Gateway == "" || own[refund.Gateway] || (len(own) == 0 && r.Layout.Gateway == ""):
			all = append(all, refund)
		default:
			others[refund.Gateway]++
		}
	}
	if len(others) > 0 {
		r.Notes = append(r.Notes, otherGateways.With(counted(others)))
	}
	return all
}
