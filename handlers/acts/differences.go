package acts

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// ErrNoDifference is returned for a number that no open difference has.
var ErrNoDifference = errors.New("no open difference has this number: it may have been dealt with meanwhile")

// Difference is something that the file which a restore has replaced knew better, with the ways to deal with it.
type Difference struct {
	outbox.Difference
	Text     string `json:"text"`         // what that file knew, in English
	At       int64  `json:"at,omitempty"` // when it happened
	Holds    bool   `json:"holds"`        // what it concerns waits for a person
	CanEnter bool   `json:"can_enter"`    // see EnterAgain

	// What it concerns, as far as this database has that.
	OrderID    string `json:"order_id,omitempty"`
	CustomerID string `json:"customer_id,omitempty"`
	TicketID   int64  `json:"ticket_id,omitempty"`
	RunID      int64  `json:"run_id,omitempty"`

	known any // a pointer to its kind's Known type, such as outbox.KnownTicket
}

// IsHere reports whether this database has what the difference concerns.
func (d Difference) IsHere() bool {
	return d.OrderID != "" || d.CustomerID != "" || d.TicketID != 0 || d.RunID != 0
}

// CheckDifferenceKind returns a Problem for a kind that does not exist. "" stands for all kinds.
func CheckDifferenceKind(kind outbox.DifferenceKind) error {
	if kind == "" || slices.Contains(outbox.DifferenceKinds, kind) {
		return nil
	}
	return Problem(fmt.Sprintf("there is no kind %.40q: the kinds are movement, decision, run, rerun, ticket, unread, unfinished, erased, limit, sale and act", kind))
}

// Differences lists the open differences after a number, of one kind or with "" of all.
func Differences(tx *outbox.Tx, kind outbox.DifferenceKind, after int64, limit int) ([]Difference, error) {
	rows, err := tx.DifferencesOfKind(kind, after, limit)
	if err != nil {
		return nil, err
	}
	return outbox.Map(tx, rows, func(row outbox.Difference) (Difference, error) { return readDifference(tx, row) })
}

// LostMoney lists the movements of an order that only the replaced file has, and that are still open.
func LostMoney(tx *outbox.Tx, orderID string) ([]Difference, error) {
	rows, err := tx.MovementDifferences(orderID)
	if err != nil {
		return nil, err
	}
	all, err := outbox.Map(tx, rows, func(row outbox.Difference) (Difference, error) { return readDifference(tx, row) })
	return slices.DeleteFunc(all, Difference.isOfCustomer), err
}

func readDifference(tx *outbox.Tx, row outbox.Difference) (Difference, error) {
	d := Difference{Difference: row, Holds: !row.Kind.IsOnlyListed(), known: knownOf(row)}
	var err error
	switch known := d.known.(type) {
	case *shop.KnownMovement:
		d.At, d.CanEnter = cmp.Or(known.ChangedAt, known.At), known.CanEnter()
		if known.Entry != nil {
			d.Holds = false
			err = d.findCustomer(tx)
		} else {
			err = d.findOrder(tx)
		}
	case *shop.KnownDecision:
		d.At, err = known.At, d.findOrder(tx)
	case *shop.KnownSale:
		d.At = known.At
	case *shop.KnownLimit:
		d.At, err = known.At, d.findCustomer(tx)
	case *outbox.KnownAct:
		d.At = known.At
	case *outbox.KnownTicket:
		d.At, err = known.EndedAt, d.findTicket(tx)
	case *runs.KnownRun:
		d.At, err = known.EndedAt, d.findRun(tx)
	case *outbox.KnownRerun:
		d.At, err = known.AddedAt, d.findRun(tx)
	}
	d.Text = d.In(English)
	return d, err
}

// knownOf is nil for a row that can't be read. Such a row is still listed, so that a person can dismiss it.
func knownOf(row outbox.Difference) any {
	known := map[outbox.DifferenceKind]any{
		outbox.OfMovement: &shop.KnownMovement{}, outbox.OfDecision: &shop.KnownDecision{}, outbox.OfSale: &shop.KnownSale{},
		outbox.OfLimit: &shop.KnownLimit{}, outbox.OfTicket: &outbox.KnownTicket{}, outbox.OfRun: &runs.KnownRun{}, outbox.OfRerun: &outbox.KnownRerun{},
		outbox.OfUnfinished: &outbox.KnownTicket{}, outbox.OfUnread: &outbox.KnownUnread{},
		outbox.OfAct: &outbox.KnownAct{}, outbox.OfErased: &outbox.KnownErased{},
	}[row.Kind]
	if err := json.Unmarshal(row.Known, known); err != nil {
		return nil
	}
	return known
}

func (d *Difference) findOrder(tx *outbox.Tx) error {
	_, isDecided, err := shop.In(tx).Order(d.Subject)
	if err != nil {
		return err
	}
	_, isSale, err := shop.In(tx).Sale(d.Subject)
	if isDecided || isSale {
		d.OrderID = d.Subject
	}
	return err
}

func (d *Difference) findCustomer(tx *outbox.Tx) error {
	_, found, err := shop.In(tx).Customer(d.Subject)
	if found {
		d.CustomerID = d.Subject
	}
	return err
}

func (d *Difference) findTicket(tx *outbox.Tx) error {
	t, found, err := shop.Operator(tx).KeyHolder(d.Subject)
	if found {
		d.TicketID = t.ID
	}
	return err
}

func (d *Difference) findRun(tx *outbox.Tx) error {
	run, err := runs.In(tx).RunByKey(d.Subject)
	if errors.Is(err, outbox.ErrNotFound) { // its ticket may not have started it yet
		return d.findTicket(tx)
	}
	d.RunID = run.ID
	return err
}

// Command is the next step as the arguments of comanda, or nil until the subject has arrived again. It never dismisses a
// difference that holds something, since advice must be safe to follow unread.
func (d Difference) Command() []string {
	limit, isLimit := d.known.(*shop.KnownLimit)
	switch {
	case d.CanEnter:
		return []string{"differences", "enter", fmt.Sprint(d.ID)}
	case isLimit && limit.Limit != "":
		return []string{"credit", "set", d.Subject, limit.Limit, limit.Currency}
	case d.Kind.IsOnlyListed():
		return []string{"differences", "dismiss", fmt.Sprint(d.ID)}
	case d.RunID != 0:
		return []string{"runs", "show", fmt.Sprint(d.RunID)}
	case d.TicketID != 0:
		return []string{"tickets", "show", fmt.Sprint(d.TicketID)}
	case d.OrderID != "":
		return []string{"order", "show", d.OrderID}
	case d.CustomerID != "":
		return []string{"credit", "history", d.CustomerID}
	}
	return nil
}

// DifferenceReport is the result of an act on differences.
type DifferenceReport struct {
	Text    string `json:"text"`
	Closed  int64  `json:"closed"`  // how many differences the act has ended
	Entered bool   `json:"entered"` // it has noted money

	word string
}

func newDifferenceReport(word string, closed int64) DifferenceReport {
	r := DifferenceReport{Closed: closed, Entered: word == "entered" || word == "owed", word: word}
	r.Text = r.In(English)
	return r
}

func openDifference(tx *outbox.Tx, id int64) (Difference, error) {
	row, isOpen, err := tx.DifferenceByID(id)
	if err != nil {
		return Difference{}, err
	}
	if !isOpen {
		return Difference{}, ErrNoDifference
	}
	return readDifference(tx, row)
}

// EnterAgain notes the money of a difference once, and sends no money. It fails with ErrNoDifference or shop.ErrCannotEnter.
func EnterAgain(tx *outbox.Tx, id int64, who string) (DifferenceReport, error) {
	d, err := openDifference(tx, id)
	if err != nil {
		return DifferenceReport{}, err
	}
	known, isMovement := d.known.(*shop.KnownMovement)
	if !isMovement {
		return DifferenceReport{}, fmt.Errorf("%w: only a refund, a payment or a charge can be", shop.ErrCannotEnter)
	}
	entered, err := shop.In(tx).EnterAgain(id, who)
	if err != nil {
		return DifferenceReport{}, err
	}
	if entered && known.Promised != nil && !known.Promised.Money().IsZero() {
		return newDifferenceReport("owed", 1), nil
	}
	if entered {
		return newDifferenceReport("entered", 1), nil
	}
	return newDifferenceReport("arrived", 1), nil
}

// ErrDismissalNeedsReason is the Problem of a dismissal that would end a hold, or drop money, unexplained.
const ErrDismissalNeedsReason = Problem("once this difference is dismissed, comanda forgets it and holds nothing back for it: give a reason")

// DismissDifference closes a difference without entering it. It fails with ErrNoDifference or a Problem.
func DismissDifference(tx *outbox.Tx, id int64, who, reason string) (DifferenceReport, error) {
	if err := CheckReason(reason); err != nil {
		return DifferenceReport{}, err
	}
	d, err := openDifference(tx, id)
	if err != nil {
		return DifferenceReport{}, err
	}
	if !d.Kind.IsOnlyListed() && strings.TrimSpace(reason) == "" {
		return DifferenceReport{}, ErrDismissalNeedsReason
	}
	detail := string(d.Kind)
	if d.Subject != "" && !d.isOfCustomer() { // a customer may have to be forgotten
		detail += " " + d.Subject
	}
	if reason != "" {
		detail += ": " + reason
	}
	return newDifferenceReport("dismissed", 1), tx.DismissDifference(id, who, detail)
}

func (d Difference) isOfCustomer() bool {
	movement, isMovement := d.known.(*shop.KnownMovement)
	return d.Kind == outbox.OfLimit || (isMovement && movement.Entry != nil)
}

// DismissListed closes all differences of a kind that is only listed, or with "" of all such kinds. It may return a Problem.
func DismissListed(tx *outbox.Tx, kind outbox.DifferenceKind, who string) (DifferenceReport, error) {
	if kind != "" && !kind.IsOnlyListed() {
		return DifferenceReport{}, Problem("only the kinds act, sale, limit, erased, unfinished and unread can be dismissed all at once: dismiss any other difference by its number")
	}
	var closed int64
	for _, one := range outbox.DifferenceKinds {
		isMeant := one == kind || (kind == "" && one.IsOnlyListed())
		if !isMeant {
			continue
		}
		n, err := tx.DismissDifferences(one, who)
		if err != nil {
			return DifferenceReport{}, err
		}
		closed += n
	}
	return newDifferenceReport("dismissed", closed), nil
}
