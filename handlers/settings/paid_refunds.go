package settings

import (
	"slices"

	"comanda/handlers/shop/paidrefund"
)

// PaidRefunds lists the ways in by which a paid order can be refunded for a credit limit. /webhooks/orders is among them if
// the shop's orders come by it: it has a secret, or there is no source.
func (c ServeConfig) PaidRefunds() (all []paidrefund.Rule) {
	realRefunds := len(Gateways(c.Remote.Targets)) > 0
	for _, s := range c.Sources {
		if rule, refunds := paidrefund.OfSource(s, realRefunds); refunds {
			all = append(all, rule)
		}
	}
	onlyWayIn := len(c.Sources) == 0 && !c.Webhooks.Closed && !c.Webhooks.NoOrders
	if onlyWayIn || len(c.Webhooks.Senders) > 0 {
		hasNamedSender := slices.ContainsFunc(c.Webhooks.Senders, func(s SenderConfig) bool { return s.Name != "" })
		all = append(all, paidrefund.OfWebhook(realRefunds, !hasNamedSender && c.Credit.URL == ""))
	}
	return all
}
