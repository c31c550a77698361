package console

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/access"
	"comanda/handlers/acts"
	"comanda/store"
)

// mostRestored is how many waiting refunds the notice of a restore lists.
const mostRestored = 200

// restoredSheet is the notice of a restore, with the refunds that wait for its end.
type restoredSheet struct {
	store.Epoch
	checklist
	Warehouse bool            // a real one keeps the stock
	Users     []store.Account // who may enter, if the backup has decided that
	Tokens    []store.Token

	N     int
	Sums  string
	Lines []restoredLine
	More  int // refunds without a line
	Shown shownList
}

// Gap names the restore in the form of a step.
func (r *restoredSheet) Gap() string { return gapName(r.Epoch) }

// OrdersAreAStep reports whether the old orders and their refunds stand among the steps of a till.
func (r *restoredSheet) OrdersAreAStep() bool {
	return slices.ContainsFunc(r.Steps, func(s restoredStep) bool { return s.Name == oldOrders })
}

type restoredLine struct {
	orderLine
	TicketID int64
	NotMade  bool // only then can it be settled
}

// readRestored reads that notice. It takes the place of the warning, and of the cause of those refunds.
func (s *attentionSheet) readRestored(v *visit, tx *store.Tx) (err error) {
	var a afterRestore
	if err := a.read(tx, v.console.opt); err != nil {
		return err
	}
	s.ofServer = a.untold(s.ofServer, v.console.opt.DB.Held())
	if v.console.opt.DB.Held() { // nothing can be mended yet
		return nil
	}
	s.Missing = a.Missing
	waiting := a.waiting
	if !a.unfinished() {
		return nil
	}
	r := &restoredSheet{Epoch: a.epoch, checklist: a.list, N: len(waiting), Sums: v.lang.sums(waiting), More: max(0, len(waiting)-mostRestored)}
	to, err := acts.ReadConnected(tx)
	if err != nil {
		return err
	}
	r.Warehouse = to.Warehouse
	if r.AccessOfBackup && access.VisitorOf(v.Context).MayOperate() {
		if err := tx.Together(store.Into(&r.Users, tx.Accounts), store.Into(&r.Tokens, tx.Tokens)); err != nil {
			return err
		}
	}
	r.Lines, err = store.Map(tx, waiting[:r.N-r.More], func(w store.GapRefund) (restoredLine, error) {
		line, err := v.ticketLine(tx, w.OrderID, store.TicketIssueRefund, store.RefundPayload(w.Amount, w.Currency))
		return restoredLine{line, w.TicketID, w.NotMade}, err
	})
	if err != nil {
		return err
	}
	r.Shown.gap = gapName(a.epoch)
	for _, line := range r.Lines {
		r.Shown.tickets = append(r.Shown.tickets, line.TicketID)
	}
	s.Restored = r
	s.Causes = slices.DeleteFunc(s.Causes, func(c stuckCause) bool { return len(a.withoutListed(c.Tickets)) == 0 })
	return nil
}

// withoutListed returns the tickets that are not among the waiting refunds.
func (a *afterRestore) withoutListed(tickets []store.OpenTicket) []store.OpenTicket {
	listed := map[int64]bool{}
	for _, r := range a.waiting {
		listed[r.TicketID] = true
	}
	return slices.DeleteFunc(slices.Clone(tickets), func(t store.OpenTicket) bool { return listed[t.ID] })
}

// sums adds refunds up, one sum a currency.
func (l *language) sums(refunds store.GapRefunds) string {
	var sums []string
	for _, sum := range refunds.Sums() {
		sums = append(sums, l.amount(sum.Amount.String(), sum.Currency))
	}
	return l.series(sums)
}

// shownList is the part of a restore's list that one page has shown. Its form carries it in the field seen.
type shownList struct {
	gap     string // see gapName; "" in a form of an earlier release, which only counted its refunds
	tickets []int64
}

// gapName tells the gaps of two restores apart. One backup that is restored twice has the same numbers of epochs and of tickets.
func gapName(e store.Epoch) string { return fmt.Sprintf("%d.%d", e.Number, e.BeganAt) }

func (l shownList) String() string {
	words := []string{l.gap}
	for _, id := range l.tickets {
		words = append(words, strconv.FormatInt(id, 10))
	}
	return strings.Join(words, "_")
}

// readShown reads the form's list, less the refunds that the person keeps waiting.
func readShown(f url.Values) (l shownList, ok bool) {
	if _, err := strconv.Atoi(f.Get("seen")); err == nil {
		return shownList{}, true
	}
	words := strings.Split(f.Get("seen"), "_")
	l.gap = words[0]
	for _, word := range words[1:] {
		id, err := strconv.ParseInt(word, 10, 64)
		if err != nil {
			return shownList{}, false
		}
		if !slices.Contains(f["keep"], word) {
			l.tickets = append(l.tickets, id)
		}
	}
	return l, strings.Contains(l.gap, ".")
}

var errOtherGap = errors.New("the page was of another restore")

// catchUp is POST /restore/caught-up. It releases only the refunds that the form's page has shown.
func (c *Console) catchUp(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	shown, ok := readShown(f)
	if !ok {
		return refusal{http.StatusBadRequest, "error.form", ""}
	}
	var left store.GapRefunds
	err = c.opt.DB.Update(v.Request().Context(), func(tx *store.Tx) error {
		epoch, err := tx.Epoch()
		if err != nil {
			return err
		}
		if shown.gap != "" && shown.gap != gapName(epoch) {
			return errOtherGap
		}
		list, err := readChecklist(tx, epoch)
		if err != nil {
			return err
		}
		if epoch.Open() && len(list.Steps) > 0 { // the till's other steps outlast the epoch
			if err := tx.TickRestoreStep(oldOrders, true, v.who()); err != nil {
				return err
			}
		}
		left, err = tx.CatchUpOnly(v.who(), shown.tickets)
		return err
	})
	switch {
	case errors.Is(err, store.ErrRefused):
		return refusal{http.StatusConflict, "restored.early", ""}
	case errors.Is(err, errOtherGap):
		return v.tell("/attention", &flash{Text: v.lang.say("restored.stale"), Warn: true})
	case err != nil:
		return err
	case len(left) > 0:
		return v.done("/attention", v.lang.say("restored.left", "N", len(left), "Sums", v.lang.sums(left)))
	}
	return v.done("/attention", v.lang.say("restored.done"))
}
