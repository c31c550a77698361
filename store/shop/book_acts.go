package shop

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"time"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
)

// MoneyAction is a person's act on an order's money.
type MoneyAction struct {
	OrderID  string
	ID       string // the caller's, unique in the order: a repeat counts once
	Do       book.Action
	Question string // the id of the question that it answers, which gives Return and Refund; may be ""
	Return   string // a return's key or id
	Refund   int64  // a refund's id, or the Seq of one of its movements
	With     int64  // join: the other refund
	Amount   string // paid: "" for all that the return lacks; note; cancel: of the lines

	Way       book.Way // paid, note
	Reference string   // the gateway's id of the refund, or another proof
	Lines     []PartLine
	Wait      time.Duration // before a new ticket leaves
	Who       string
	Reason    string
}

// MoneyLogPrefix begins the action of a MoneyAction in the operator log. Its Do follows.
const MoneyLogPrefix = "order money: "

// MoneyResult is the outcome of an act, or of its preview.
type MoneyResult struct {
	Repeat    bool           `json:"repeat"`     // it had been done before, and nothing has changed
	Amount    money.Amount   `json:"amount"`     // that the act is about
	ToAccount money.Amount   `json:"to_account"` // so much of Amount comes off the customer's debt
	Overpays  money.Amount   `json:"overpays"`   // so much more will have gone back than was paid
	Statement book.Statement `json:"statement"`
}

// plannedAct is an act that may be done.
type plannedAct struct {
	amount money.Amount
	do     func() error
}

// digest tells the repeat of an act from another one with its id.
func (a MoneyAction) digest() string {
	if amount, err := money.Parse(a.Amount); err == nil {
		a.Amount = amount.Short().String()
	}
	a.Wait, a.Who, a.Reason = 0, "", ""
	text, _ := json.Marshal(a) // an unreadable quantity is refused before a digest is kept
	return fmt.Sprintf("%.8x", sha256.Sum256(text))
}

// PlanMoney tells what DoMoney would do, with the statement before it. It returns a *PartRefusal or ErrNotFound.
func (tx *Tx) PlanMoney(a MoneyAction) (MoneyResult, error) {
	b, err := ReadBook(tx, a.OrderID)
	if err != nil {
		return MoneyResult{}, err
	}
	r, _, err := tx.planMoney(b, a)
	return r, err
}

// DoMoney carries an act out, and returns the statement after it. It fails as PlanMoney does.
func (tx *Tx) DoMoney(a MoneyAction) (MoneyResult, error) {
	b, err := OpenBook(tx, a.OrderID)
	if err != nil {
		return MoneyResult{}, err
	}
	r, do, err := tx.planMoney(b, a)
	if err != nil {
		return r, err
	}
	if r.Repeat {
		return r, nil
	}
	detail, says := moneyLine(r.Amount.String(), b.Currency, a.ID)
	remarks := outbox.Remarks{Reason: a.Reason, Reference: a.Reference}
	if err := outbox.LogSaying(tx.outboxTx, a.Who, MoneyLogPrefix+string(a.Do), a.OrderID, detail+remarks.String(), remarks.Places(says, detail)); err != nil {
		return r, err
	}
	if err := tx.Remark(a.OrderID, book.Remark{Says: book.Acted, Word: a.ID, Names: []string{a.digest()}, Amount: r.Amount}); err != nil {
		return r, err
	}
	if err := do(); err != nil {
		return r, err
	}
	if err := tx.followTouched(); err != nil {
		return r, err
	}
	r.Statement, err = tx.Statement(a.OrderID)
	return r, err
}

func (tx *Tx) planMoney(b *OrderBook, a MoneyAction) (r MoneyResult, do func() error, err error) {
	r.Statement = b.Statement
	for _, said := range b.Rows.Remarks {
		if said.Says != book.Acted || said.Word != a.ID {
			continue
		}
		r.Amount = said.Amount
		r.Repeat = slices.Contains(said.Names, a.digest())
		if !r.Repeat {
			return r, nil, idTaken(a.ID)
		}
		return r, nil, nil
	}
	plan := map[book.Action]func(*OrderBook, MoneyAction, book.Question) (plannedAct, error){
		book.ActYes: tx.planYes, book.ActNo: tx.planNo, book.ActSeen: tx.planSeen, book.ActPaid: tx.planPaid, book.ActNote: tx.planNote,
		book.ActRest: tx.planRest, book.ActGiveUp: tx.planGiveUp, book.ActCancel: tx.planCancel, book.ActReal: tx.planReal,
		book.ActStrike: tx.planStrike, book.ActPart: tx.planParting, book.ActJoin: tx.planJoin,
	}[a.Do]
	switch {
	case plan == nil:
		return r, nil, &PartRefusal{Code: "act", Invalid: true, Why: fmt.Sprintf("there is no act %.40q on an order's money", a.Do)}
	case b.AtTill && a.Do != book.ActSeen:
		return r, nil, errAtTill
	case a.ID == "" || b.usesID(a.ID):
		return r, nil, idTaken(a.ID)
	}
	q, err := b.questionOf(&a)
	if err != nil {
		return r, nil, err
	}
	planned, err := plan(b, a, q) // a refusal comes with its amounts too
	r.Amount = planned.amount.Like(b.Amount)
	if besideGateway(a.Way) { // a refund at the gateway may be one that counts already
		r.Overpays = b.GivenBack.Add(b.UnderWay).Less(b.Simulated).Add(r.Amount).Less(b.Paid)
	} else if a.Do == book.ActCancel {
		r.ToAccount = money.Min(r.Amount, b.OnCredit())
	}
	return r, planned.do, err
}

// besideGateway reports whether a way of paying back is one of which no gateway knows.
func besideGateway(way book.Way) bool { return way == book.ByCash || way == book.ByTransfer }

var errLapsed = &PartRefusal{Code: "lapsed", Why: "this question is not open: it was answered, or has lapsed. Look at the order again"}

// questionOf finds the open question that an act answers, and fills in the act from it. An act that is only an answer may
// name the question by its return or refund.
func (b *OrderBook) questionOf(a *MoneyAction) (book.Question, error) {
	if r, found := b.Return(a.Return); found {
		a.Return = r.Key
	}
	onlyAnswers := a.Do == book.ActYes || a.Do == book.ActNo || a.Do == book.ActSeen
	if a.Question == "" && !onlyAnswers {
		return book.Question{}, nil
	}
	fits := slices.DeleteFunc(slices.Clone(b.Questions), func(q book.Question) bool { return !a.mayMean(q) })
	switch {
	case len(fits) == 0:
		return book.Question{}, errLapsed
	case len(fits) > 1:
		return book.Question{}, &PartRefusal{Code: "which", Invalid: true, Why: "this order has several questions with that answer: name one"}
	}
	q := fits[0]
	paysItsReturn := a.Do == book.ActPaid && q.Return != ""
	if !slices.Contains(q.Answers, a.Do) && !paysItsReturn {
		return q, &PartRefusal{Code: "answer", Invalid: true, Why: fmt.Sprintf("this question is answered with %v", q.Answers)}
	}
	a.Return = q.Return
	a.Refund = cmp.Or(a.Refund, q.Refund)
	return q, nil
}

// mayMean reports whether an act names a question, by its id or else by all that it says.
func (a MoneyAction) mayMean(q book.Question) bool {
	if a.Question != "" {
		return q.ID == a.Question
	}
	otherReturn := a.Return != "" && a.Return != q.Return
	otherRefund := a.Do == book.ActSeen && a.Refund != 0 && a.Refund != q.Refund
	return slices.Contains(q.Answers, a.Do) && !otherReturn && !otherRefund
}

// remarking plans an act that only adds a remark.
func (tx *Tx) remarking(b *OrderBook, amount money.Amount, r book.Remark) (plannedAct, error) {
	return plannedAct{amount, func() error { return tx.Remark(b.OrderID, r) }}, nil
}

func (tx *Tx) planSeen(b *OrderBook, _ MoneyAction, q book.Question) (plannedAct, error) {
	return tx.remarking(b, q.Amount, book.Remark{Says: book.Seen, Word: q.ID})
}

func checkWay(way book.Way, reference string) error {
	switch {
	case !slices.Contains([]book.Way{"", book.ByCash, book.ByTransfer, book.ByGateway}, way):
		return &PartRefusal{Code: "way", Invalid: true, Why: fmt.Sprintf("the way must be cash, transfer or gateway, not %.40q", way)}
	case !IsPlain(reference, 0, 500):
		return &PartRefusal{Code: "way", Invalid: true, Why: "a reference has at most 500 characters, and no control characters"}
	}
	return nil
}

// checkProof is checkWay, and refuses the id of a refund that can't have paid an amount of this order.
func (tx *Tx) checkProof(b *OrderBook, way book.Way, reference string, amount money.Amount) error {
	if err := checkWay(way, reference); err != nil {
		return err
	}
	if reference == "" || besideGateway(way) {
		return nil
	}
	refuse := func(why string) error {
		return &PartRefusal{Code: "reference", Why: "the refund " + reference + " " + why}
	}
	for _, r := range b.Refunds {
		reported := slices.ContainsFunc(r.Movements, func(m book.Movement) bool { return m.Teller != book.Person })
		if r.Reference != reference || !reported { // one person's note does not refute another's
			continue
		}
		if r.State == book.Failed {
			return refuse("has failed, so it has paid nothing: give the id of the refund that went through")
		}
		if r.Flaw == "" && amount.Above(r.Amount) {
			return refuse(fmt.Sprintf("is of only %s %s: give that amount", r.Amount, b.Currency))
		}
		return nil
	}
	var other, payment string
	if _, err := tx.sql.Find(sqlPlaceOfRefund, []any{reference}, &other, &payment); err != nil {
		return err
	}
	if other == "" || other == b.OrderID {
		return nil
	}
	return refuse("is one of the order " + other)
}

// likeAnID matches a reference that may be a gateway's id. Any other may be a name, and stays in the operator log alone.
var likeAnID = regexp.MustCompile(`^[A-Za-z0-9_.:/#-]*[0-9_][A-Za-z0-9_.:/#-]*$`)

// noteOf is a person's word that money went back.
func (b *OrderBook) noteOf(a MoneyAction, amount money.Amount) book.Movement {
	m := book.Movement{OrderID: b.OrderID, Payment: b.payment, Kind: book.Refunded, Teller: book.Person, Way: a.Way, State: book.Done,
		Amount: amount.Like(b.Amount).String(), Currency: b.Currency, OwnID: a.ID}
	namesRefund := likeAnID.MatchString(a.Reference) || !b.knownRefund(a.Reference).IsZero()
	if namesRefund && !besideGateway(a.Way) {
		m.GatewayID = a.Reference
	}
	return m
}

func (tx *Tx) planNote(b *OrderBook, a MoneyAction, _ book.Question) (p plannedAct, err error) {
	if p.amount, err = b.typedAmount(a.Amount); err != nil {
		return p, err
	}
	if err := tx.checkProof(b, a.Way, a.Reference, p.amount); err != nil {
		return p, err
	}
	if p.amount.Above(b.Paid) {
		return p, &PartRefusal{Code: "too_much", Left: b.Paid.String(), Why: fmt.Sprintf("only %s %s were paid for this order, so no refund of it can be larger", b.Paid, b.Currency)}
	}
	note := b.noteOf(a, p.amount)
	if note.Lines, err = tx.planLines(b, a.Lines, false); err != nil {
		return p, err
	}
	for i := range note.Lines {
		note.Lines[i].PutBack = money.Amount{} // an outside refund moves no stock
	}
	p.do = func() error { return tx.addNotes(b, note) }
	return p, nil
}

// record finds the refund that an act names, with the movements that its own teller reported.
func (b *OrderBook) record(id int64) (book.Refund, book.Movement, error) {
	r, found := b.Refund(id)
	i := slices.IndexFunc(r.Movements, func(m book.Movement) bool { return m.Seq == id })
	if !found || i < 0 {
		return r, book.Movement{}, &PartRefusal{Code: "no_refund", Invalid: true, Why: fmt.Sprintf("this order has no refund %d: its statement lists them", id)}
	}
	return r, r.Movements[i], nil
}

// isWord reports whether a movement of a refund is only somebody's word, which a person may correct.
func isWord(r book.Refund, m book.Movement) bool {
	if m.Teller != book.Shop {
		return m.Teller == book.Person
	}
	if slices.Contains(r.Joined, m.Seq) { // whatever proves the refund does not prove that this record is of it
		return true
	}
	gatewayTells := slices.ContainsFunc(r.Movements, func(o book.Movement) bool { return o.Teller == book.Gateway })
	return r.Origin != book.Ours && !gatewayTells
}

var errProven = &PartRefusal{Code: "proven", Why: "a gateway has reported this refund, so only the gateway can take it back: correct a shop's record or a person's note"}

func (tx *Tx) planStrike(b *OrderBook, a MoneyAction, _ book.Question) (plannedAct, error) {
	r, m, err := b.record(a.Refund)
	if err != nil {
		return plannedAct{}, err
	}
	switch {
	case !isWord(r, m):
		return plannedAct{}, errProven
	case r.Struck:
		return plannedAct{}, &PartRefusal{Code: "nothing", Why: "this record is struck already"}
	}
	return tx.remarking(b, r.Amount, book.Remark{Says: book.Struck, Refund: m.Seq})
}

// planParting parts a record from the refund that it was joined with, or a refund from the return that it was said to pay.
func (tx *Tx) planParting(b *OrderBook, a MoneyAction, _ book.Question) (plannedAct, error) {
	r, m, err := b.record(a.Refund)
	if err != nil {
		return plannedAct{}, err
	}
	if a.Return != "" && r.Origin != book.Ours && slices.Contains(r.Pays, a.Return) {
		return plannedAct{r.Amount, func() error { return tx.unpay(b.OrderID, r, a.Return) }}, nil
	}
	part := func(record int64, amount money.Amount) (plannedAct, error) {
		return tx.remarking(b, amount, book.Remark{Says: book.Parted, Refund: record})
	}
	copies := b.Copies()
	copied := slices.IndexFunc(copies, func(n book.News) bool { return n.Refund == m.Seq })
	switch {
	case copied >= 0: // of a rise, only a share may be the copy, and the act is about that share
		return part(m.Seq, copies[copied].Amount)
	case slices.Contains(r.Joined, m.Seq):
		return part(m.Seq, r.Amount)
	case m.Seq == r.ID && len(r.Joined) > 0: // the act names the refund itself, which loses its last record
		return part(r.Joined[len(r.Joined)-1], r.Amount)
	}
	return plannedAct{}, &PartRefusal{Code: "nothing", Why: "no record was joined with this refund by its amount or by a person, so there is nothing to part"}
}

// unpay notes that a refund has not paid a return. That is said of each of its reports, since the certain reading keeps
// them apart, and any of them may be the one that a person has tied to the return.
func (tx *Tx) unpay(orderID string, r book.Refund, key string) error {
	for _, report := range append([]int64{r.ID}, r.Joined...) {
		err := tx.Remark(orderID, book.Remark{Says: book.NotPays, Refund: report, Return: key})
		if err != nil {
			return err
		}
	}
	return nil
}

func (tx *Tx) planJoin(b *OrderBook, a MoneyAction, _ book.Question) (plannedAct, error) {
	r, m, err := b.record(a.Refund)
	if err != nil {
		return plannedAct{}, err
	}
	host, _, err := b.record(a.With)
	if err != nil {
		return plannedAct{}, err
	}
	bothCount := r.Counts && host.Counts
	if r.ID == host.ID || !bothCount || host.Way == book.Simulated {
		return plannedAct{}, &PartRefusal{Code: "nothing", Why: "only two refunds that count, and by which money has moved, can be joined"}
	}
	// A refund that we made through a shop has no name at the gateway, so the gateway's report of it looks like another.
	mayBeOurs := host.Origin == book.Ours && r.Origin != book.Ours && r.Amount.Equal(host.Amount)
	if !isWord(r, m) && !mayBeOurs {
		return plannedAct{}, errProven
	}
	return tx.remarking(b, r.Amount, book.Remark{Says: book.Joined, Refund: m.Seq, With: host.ID})
}

// moneyLine begins the detail of an act on an order's money in the operator log.
func moneyLine(amount, currency, id string) (detail string, says outbox.Args) {
	sum := amount + " " + currency + " as "
	says = outbox.Says("money", "amount", amount, "currency", currency)
	return sum + id, outbox.WithPlace(says, "id", sum, id)
}
