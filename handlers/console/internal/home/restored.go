package home

import (
	"slices"

	"comanda/handlers/access"
	"comanda/handlers/acts"
	backuppages "comanda/handlers/console/internal/backup"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/restore"
	"comanda/store/shop"
	"comanda/store/views"
)

// MostRestored is how many waiting refunds the notice of a restore lists.
const MostRestored = 200

// restoredSheet is what is read for the notice of a restore, with the refunds that wait for its end.
type restoredSheet struct {
	outbox.Epoch
	backuppages.Checklist
	Warehouse bool            // a real one keeps the stock
	Users     []login.Account // who may enter, if the backup has decided that
	Tokens    []login.Token

	N     int
	Sums  string
	Lines []restoredLine
	More  int // refunds without a line
	Shown backuppages.ShownList

	Held      backup.GapRefunds // after a repair; each needs its own confirmation
	HeldLines []restoredLine    // of the first of them
}

// ordersAreAStep reports whether the old orders and their refunds stand among the steps of a till.
func (r *restoredSheet) ordersAreAStep() bool {
	return slices.ContainsFunc(r.Steps, func(s backuppages.RestoredStep) bool { return s.Name == backuppages.OldOrders })
}

type restoredLine struct {
	orders.OrderLine
	TicketID int64
	NotMade  bool // only then can it be settled
}

// readRestored reads that notice. It takes the place of the warning, and of the cause of those refunds.
func (s *attentionSheet) readRestored(v *page.Visit, c *Pages, tx *outbox.Tx) (err error) {
	var a afterRestore
	if err := a.read(tx, c); err != nil {
		return err
	}
	s.ofServer = a.untold(s.ofServer, v.Site.DB.Held())
	if v.Site.DB.Held() { // nothing can be mended yet
		return nil
	}
	s.Missing = a.Missing
	waiting := a.waiting
	if !a.unfinished() {
		return nil
	}
	r := &restoredSheet{Epoch: a.epoch, Checklist: a.list, N: len(waiting), Sums: v.Lang.Sums(waiting), More: max(0, len(waiting)-MostRestored)}
	to, err := acts.ReadConnected(tx)
	if err != nil {
		return err
	}
	r.Warehouse = to.Warehouse
	if r.AccessOfBackup && access.VisitorOf(v.Context).MayOperate() {
		if err := tx.Together(db.Into(&r.Users, login.In(tx).Accounts), db.Into(&r.Tokens, login.In(tx).Tokens)); err != nil {
			return err
		}
	}
	r.Lines, err = readRestoredLines(v, tx, waiting)
	if err != nil {
		return err
	}
	if a.epoch.FollowsRepair() {
		r.Held, err = restore.In(tx).HeldAfterRepair()
		if err != nil {
			return err
		}
		r.HeldLines, err = readRestoredLines(v, tx, r.Held)
		if err != nil {
			return err
		}
	}
	r.Shown.Gap = backuppages.GapName(a.epoch)
	for _, line := range r.Lines {
		r.Shown.Tickets = append(r.Shown.Tickets, line.TicketID)
	}
	s.Restored = r
	s.Causes = slices.DeleteFunc(s.Causes, func(c stuckCause) bool { return len(a.withoutListed(c.Tickets)) == 0 })
	return nil
}

func readRestoredLines(v *page.Visit, tx *outbox.Tx, refunds backup.GapRefunds) ([]restoredLine, error) {
	return outbox.Map(tx, refunds[:min(len(refunds), MostRestored)], func(w backup.GapRefund) (restoredLine, error) {
		line, err := orders.TicketLine(v, tx, w.OrderID, outbox.TicketIssueRefund, shop.RefundPayload(w.Amount, w.Currency))
		return restoredLine{line, w.TicketID, w.NotMade}, err
	})
}

// withoutListed returns the tickets that are not among the waiting refunds.
func (a *afterRestore) withoutListed(tickets []views.OpenTicket) []views.OpenTicket {
	listed := map[int64]bool{}
	for _, r := range a.waiting {
		listed[r.TicketID] = true
	}
	return slices.DeleteFunc(slices.Clone(tickets), func(t views.OpenTicket) bool { return listed[t.ID] })
}
