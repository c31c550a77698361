package api

import (
	"github.com/labstack/echo/v4"

	"comanda/handlers/shop/triage"
	"comanda/store/outbox"
)

// listSales is GET /api/sales, newest first: orders that wait for a person, and decided ones with a notice. ?cause= keeps
// those of one cause.
func (s *Service) listSales(c echo.Context) error {
	l, err := readList(c, "cause")
	if err != nil {
		return err
	}
	before, err := l.before("sales")
	if err != nil {
		return err
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "sales", func(h triage.Held) string { return number(h.Seq) },
		func(tx *outbox.Tx, limit int) ([]triage.Held, error) {
			return triage.Waiting(tx, l.values.Get("cause"), before, limit)
		})
	return ok(c, p, err)
}

// decideOrders is POST /api/orders/decide {"orders":[…],"choice":"accept|refund|nothing"}. Each order may be refused on
// its own. "preview":true or ?preview=1 only reports, with the sums. "seen":{"shop/1001":12} leaves an order alone that
// has changed since that seq.
func (s *Service) decideOrders(c echo.Context) error {
	choice := triage.Choice{Who: who(c), Rules: s.Rules}
	preview, err := s.readFields(c, []string{"orders", "choice", "reason", "seen", "preview"},
		map[string]any{"orders": &choice.Orders, "choice": &choice.Do, "reason": &choice.Reason, "seen": &choice.Seen, "preview": new(bool)})
	if err != nil {
		return err
	}
	do := choice.Carry
	if preview {
		do = choice.Preview
	}
	r, err := do(c.Request().Context(), s.DB)
	return ok(c, r, actProblem(err))
}
