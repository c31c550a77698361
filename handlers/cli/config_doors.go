package cli

import (
	"comanda/handlers/settings"
	"comanda/store"
)

// doorWarnings tells of the ways in which a stranger's order could cause a real refund.
func (s *session) doorWarnings(c ServeConfig) (all []string) {
	if len(settings.Gateways(c.Remote.Targets)) == 0 {
		return nil
	}
	if c.Webhooks.RefundUnsigned && c.Webhooks.Unsigned() {
		all = append(all, "webhook-unsigned-refunds is send: any caller that reaches /webhooks/orders can cause a real refund; give webhook-secret-file")
	}
	if len(c.Webhooks.AllowOrigins) == 0 { // no token sends orders then
		return all
	}
	names, known := s.tokensThatRefund(c.DB)
	if !known {
		return append(all, "refunds are REAL, and a till's token that was made without --hold-refunds can cause them: `comanda doctor` names such tokens")
	}
	for _, name := range names {
		all = append(all, "token "+name+": "+store.TokenRefundsAdvice)
	}
	return all
}

// tokensThatRefund asks the file, unless that would take a connection or an upgrade.
func (s *session) tokensThatRefund(path string) (names []string, known bool) {
	if store.IsURL(path) {
		return nil, false
	}
	if !exists(path) {
		return nil, true
	}
	if plan, err := store.PlanUpgrade(s.ctx, path, s.onDisk(store.Options{})); err != nil || plan.From != plan.To {
		return nil, false
	}
	err := s.view(path, "", func(tx *store.Tx) (err error) {
		names, err = tx.TokensThatRefund()
		return err
	})
	return names, err == nil
}
