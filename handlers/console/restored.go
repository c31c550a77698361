package console

import (
	"errors"
	"net/http"
	"slices"
	"strconv"

	"comanda/store"
)

// mostRestored is how many waiting refunds the notice of a restore lists.
const mostRestored = 200

// restoredSheet is the notice of a restore, with the refunds that wait for its end.
type restoredSheet struct {
	store.Epoch
	Till  bool // the shop uses its own
	N     int
	Sums  string
	Lines []restoredLine
	More  int // refunds without a line
}

type restoredLine struct {
	orderLine
	TicketID int64
}

// readRestored reads that notice. It takes the place of the warning, and of the cause of those refunds.
func (s *attentionSheet) readRestored(v *visit, tx *store.Tx) (err error) {
	var a afterRestore
	if err := a.read(tx, v.console.opt); err != nil {
		return err
	}
	s.Reasons, s.Warnings, s.Missing = v.console.withoutHold(s.Reasons), a.withoutTold(s.Warnings), a.Missing
	if v.console.opt.DB.Held() { // nothing can be mended yet
		s.Missing, s.Warnings = nil, nil
		return nil
	}
	waiting := a.waiting
	if !a.epoch.Open() && len(waiting) == 0 {
		return nil
	}
	r := &restoredSheet{Epoch: a.epoch, N: len(waiting), Sums: v.lang.sums(waiting), More: max(0, len(waiting)-mostRestored)}
	if r.Till, err = tx.UsesTill(); err != nil {
		return err
	}
	r.Lines, err = store.Map(tx, waiting[:r.N-r.More], func(w store.GapRefund) (restoredLine, error) {
		line, err := v.ticketLine(tx, w.OrderID, store.TicketIssueRefund, store.RefundPayload(w.Amount, w.Currency))
		return restoredLine{line, w.TicketID}, err
	})
	if err != nil {
		return err
	}
	s.Restored = r
	s.Causes = slices.DeleteFunc(s.Causes, func(c stuckCause) bool { return c.Detail == store.AwaitsCatchUp })
	return nil
}

// sums adds refunds up, one sum a currency.
func (l *language) sums(refunds store.GapRefunds) string {
	var sums []string
	for _, sum := range refunds.Sums() {
		sums = append(sums, l.amount(sum.Amount.String(), sum.Currency))
	}
	return l.series(sums)
}

// catchUp is POST /restore/caught-up. The form says how many refunds its page showed, so that none goes out unseen.
func (c *Console) catchUp(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	seen, err := strconv.Atoi(f.Get("seen"))
	if err != nil {
		return refusal{http.StatusBadRequest, "error.form", ""}
	}
	var waiting store.GapRefunds
	err = c.opt.DB.Update(v.Request().Context(), func(tx *store.Tx) (err error) {
		if waiting, err = tx.AwaitingCatchUp(); err == nil && len(waiting) <= seen {
			_, err = tx.CatchUp(v.who())
		}
		return err
	})
	switch {
	case errors.Is(err, store.ErrRefused):
		return refusal{http.StatusConflict, "restored.early", ""}
	case err != nil:
		return err
	case len(waiting) > seen:
		return v.done("/attention", v.lang.say("restored.longer"))
	}
	return v.done("/attention", v.lang.say("restored.done"))
}
