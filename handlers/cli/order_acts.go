package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/schema/book"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// moneyFlags are shared by the acts on an order's money.
type moneyFlags struct {
	Order  string `arg:"" name:"order-id" help:"The order's id, or its number at the shop."`
	ID     string `name:"id" env:"-" placeholder:"ID" help:"Your own id for this action. It is required, so that a repeat counts once."`
	Reason string `env:"-" placeholder:"TEXT" help:"Your reason, for the operator log."`
	Yes    bool   `env:"-" help:"Really do it. Without this flag you see a preview."`
	fileFlag
	jsonFlag
}

// wayFlags say how a person has given money back.
type wayFlags struct {
	Way       book.Way `env:"-" placeholder:"WAY" help:"How you have given the money back: cash, transfer, or gateway for a refund at its dashboard."`
	Reference string   `env:"-" placeholder:"TEXT" help:"The gateway's id of that refund, or the number of a voucher or a transfer."`
}

type returnArg struct {
	Return string `arg:"" name:"return" help:"The return, as 'comanda order money' lists it."`
}

type refundArg struct {
	Refund int64 `arg:"" name:"refund" help:"The refund's number, as 'comanda order money' lists it."`
}

type orderAnswerCmd struct {
	moneyFlags
	Question string      `arg:"" help:"The question's id."`
	Answer   book.Action `arg:"" help:"One of its answers, such as yes, no or seen."`
	Refund   int64       `env:"-" placeholder:"N" help:"With yes: the report that was paid in place of ours, as 'comanda order money' numbers it."`
	wayFlags
}

// Run answers a question of the statement.
func (c *orderAnswerCmd) Run(s *session) error {
	return c.carry(s, shop.MoneyAction{Do: c.Answer, Question: c.Question, Refund: c.Refund, Way: c.Way, Reference: c.Reference})
}

type orderPaidBackCmd struct {
	moneyFlags
	returnArg
	Amount string `env:"-" placeholder:"AMOUNT" help:"The amount that you paid, if it was less than is still owed."`
	wayFlags
}

// Run notes that a return was paid another way.
func (c *orderPaidBackCmd) Run(s *session) error {
	return c.carry(s, shop.MoneyAction{Do: book.ActPaid, Return: c.Return, Amount: c.Amount, Way: c.Way, Reference: c.Reference})
}

type orderNoteCmd struct {
	moneyFlags
	Amount  string   `arg:"" help:"How much went back, in the order's currency."`
	Article []string `env:"-" sep:"none" placeholder:"SKU=N" help:"An article that came back, and how many. Give it once for each."`
	wayFlags
}

// Run books a refund that was made elsewhere.
func (c *orderNoteCmd) Run(s *session) error {
	lines, err := articles(c.Article)
	if err != nil {
		return err
	}
	return c.carry(s, shop.MoneyAction{Do: book.ActNote, Amount: c.Amount, Lines: lines, Way: c.Way, Reference: c.Reference})
}

type orderCancelCmd struct {
	moneyFlags
	Article []string `env:"-" sep:"none" placeholder:"SKU=N" help:"Cancel only this article, and so many. Give it once for each."`
	Amount  string   `env:"-" placeholder:"AMOUNT" help:"How much goes back for these articles. Without it, what they cost."`
}

// Run cancels an order or some of its lines.
func (c *orderCancelCmd) Run(s *session) error {
	lines, err := articles(c.Article)
	if err != nil {
		return err
	}
	return c.carry(s, shop.MoneyAction{Do: book.ActCancel, Amount: c.Amount, Lines: lines})
}

type returnAct struct {
	moneyFlags
	returnArg
}

type (
	orderRestCmd   struct{ returnAct }
	orderGiveUpCmd struct{ returnAct }
	orderRealCmd   struct{ returnAct }
)

// Run sends what a return lacks.
func (c *orderRestCmd) Run(s *session) error {
	return c.carry(s, shop.MoneyAction{Do: book.ActRest, Return: c.Return})
}

// Run gives up what a return lacks.
func (c *orderGiveUpCmd) Run(s *session) error {
	return c.carry(s, shop.MoneyAction{Do: book.ActGiveUp, Return: c.Return})
}

// Run sends a return that was simulated.
func (c *orderRealCmd) Run(s *session) error {
	return c.carry(s, shop.MoneyAction{Do: book.ActReal, Return: c.Return})
}

type recordAct struct {
	moneyFlags
	refundArg
}

type (
	orderStrikeCmd   struct{ recordAct }
	orderSeparateCmd struct {
		recordAct
		Return string `env:"-" placeholder:"RETURN" help:"Take back the answer that this refund was made in place of that return."`
	}
	orderJoinCmd struct {
		recordAct
		With int64 `arg:"" name:"other-refund" help:"The number of the refund that is the same money."`
	}
)

// Run strikes a record or a note.
func (c *orderStrikeCmd) Run(s *session) error {
	return c.carry(s, shop.MoneyAction{Do: book.ActStrike, Refund: c.Refund})
}

// Run parts a record from the refund that it was joined with.
func (c *orderSeparateCmd) Run(s *session) error {
	return c.carry(s, shop.MoneyAction{Do: book.ActPart, Refund: c.Refund, Return: c.Return})
}

// Run makes one refund of two.
func (c *orderJoinCmd) Run(s *session) error {
	return c.carry(s, shop.MoneyAction{Do: book.ActJoin, Refund: c.Refund, With: c.With})
}

// carry previews or does an act, and prints its sentence. After the act it prints the statement's sums and questions.
func (f moneyFlags) carry(s *session, a shop.MoneyAction) error {
	if f.ID == "" {
		return settings.Usage(errors.New("name this act with --id, such as a receipt's number, so that a repeat counts once"))
	}
	a.OrderID, a.ID, a.Reason, a.Who = f.Order, f.ID, f.Reason, who()
	var r acts.MoneyReport
	err := s.withOrder(f.DB, &a.OrderID, func(db *store.DB) (err error) {
		r, err = acts.MoneyAction{MoneyAction: a}.Carry(s.ctx, db, !f.Yes)
		return err
	})
	switch refused := acts.PartRefusal(err); {
	case errors.Is(err, outbox.ErrNotFound):
		return fmt.Errorf("there is no order %s, or it has no such return or refund: see `comanda order money`", f.Order)
	case refused != nil && refused.Invalid:
		return settings.Usage(refused)
	case err != nil:
		return usageOf(err)
	case f.JSON:
		err = s.json(r)
	default:
		s.printf("%s\n", s.show(r.Text))
		if !r.Preview {
			err = s.figures(r.Statement)
			s.questions(r.Statement, f.DB)
		}
	}
	if err == nil && r.Preview && !r.Repeat {
		return errPreview
	}
	return err
}

// articles reads the values of --article.
func articles(given []string) (lines []shop.PartLine, err error) {
	for _, a := range given {
		i := strings.LastIndex(a, "=")
		if i < 0 {
			return nil, settings.Usage(fmt.Errorf("--article %.100q has no quantity: write it as SKU=2", a))
		}
		lines = append(lines, shop.PartLine{SKU: a[:i], Quantity: json.Number(a[i+1:])})
	}
	return lines, nil
}
