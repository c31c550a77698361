package cli

import (
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/alecthomas/kong"

	"comanda/handlers/acts"
	"comanda/handlers/acts/ticketact"
	"comanda/handlers/settings"
	"comanda/schema/book"
	"comanda/store/operator"
)

// ticketActCommands makes a command of each act in the table. kong takes a command's name and help only from the tag of a
// struct field, so each command gets a struct type with that one field.
func ticketActCommands() (commands kong.Plugins) {
	for _, kind := range ticketact.All {
		command := ticketActCmd{kind: kind, Tickets: &namedTickets{}, Answer: answerFlags(kind.Asks)}
		if kind.TakesFilter {
			command.Tickets = &chosenTickets{}
		}
		field := reflect.StructField{
			Name: "Command",
			Type: reflect.TypeOf(command),
			Tag:  reflect.StructTag(fmt.Sprintf(`cmd:"" name:%q help:%q`, kind.Name, kind.Help)),
		}
		holder := reflect.New(reflect.StructOf([]reflect.StructField{field}))
		holder.Elem().Field(0).Set(reflect.ValueOf(command))
		commands = append(commands, holder.Interface())
	}
	return commands
}

// ticketActCmd is `comanda tickets ACT`.
type ticketActCmd struct {
	kind    ticketact.Action
	Tickets ticketChoice `embed:""`
	actFlags
	Answer answer `embed:""`
}

func (c *ticketActCmd) Run(s *session) error {
	what := operator.TicketAction{Do: c.kind.Name, Reason: c.Reason, Who: who()}
	if err := c.Answer.fill(&what); err != nil {
		return err
	}
	if err := c.Tickets.check(); err != nil {
		return err
	}
	if !c.kind.ReasonOptional && strings.TrimSpace(c.Reason) == "" {
		return settings.Usage(errors.New("say why with --reason TEXT: it is kept in the operator log"))
	}
	return c.Tickets.actOn(s, c.actFlags, acts.Action{TicketAction: what, LedgerTypes: s.program.LedgerTypes})
}

// ticketChoice is the arguments and flags that choose the tickets of an act.
type ticketChoice interface {
	check() error
	actOn(s *session, f actFlags, a acts.Action) error
}

// namedTickets are the tickets of an act that takes no filter.
type namedTickets struct {
	IDs []int64 `arg:"" name:"id" help:"The tickets' numbers."`
}

func (*namedTickets) check() error { return nil } // kong requires the argument

func (n *namedTickets) actOn(s *session, f actFlags, a acts.Action) error { return s.act(n.IDs, f, a) }

// answer is the flags that answer an act's question.
type answer interface {
	fill(*operator.TicketAction) error
}

func answerFlags(q ticketact.Question) answer {
	switch q {
	case ticketact.SendAgain:
		return &sendAgainFlags{}
	case ticketact.CopyID:
		return &copyFlags{}
	case ticketact.Outcome:
		return &outcomeFlags{}
	case ticketact.DoneByHand:
		return &byHandFlags{}
	}
	return &noAnswer{}
}

type noAnswer struct{}

func (*noAnswer) fill(*operator.TicketAction) error { return nil }

type sendAgainFlags struct {
	Confirm string `env:"-" placeholder:"'send again'" help:"Confirm that tickets with an unknown outcome may be sent again."`

	IgnoreLaterRuns bool `env:"-" help:"Have the filter also take the steps of a run whose aggregate has a later run. Both may then complete."`
}

func (f *sendAgainFlags) fill(a *operator.TicketAction) error {
	a.IgnoreLaterRuns = f.IgnoreLaterRuns
	return fillSendAgain(a, f.Confirm)
}

func fillSendAgain(a *operator.TicketAction, confirm string) error {
	if confirm != "" && confirm != "send again" {
		return settings.Usage(errors.New("--confirm takes the words 'send again' and no others"))
	}
	a.SendAgain = confirm != ""
	return nil
}

type copyFlags struct {
	Confirm  string `env:"-" placeholder:"'send again'" help:"Confirm that the service may do the work of done tickets a second time."`
	ResendID string `name:"id" env:"-" placeholder:"ID" help:"Your own id for this resend; 1 without it. A repeat with the same id sends nothing, so give another to send once more."`
}

func (f *copyFlags) fill(a *operator.TicketAction) error {
	a.ResendID = f.ResendID
	return fillSendAgain(a, f.Confirm)
}

type outcomeFlags struct {
	Happened    bool     `env:"-" help:"The effect has happened. The ticket becomes done." xor:"what" required:""`
	NotHappened bool     `env:"-" help:"The effect has not happened. The ticket becomes dead, and can be retried." xor:"what" required:""`
	Retry       bool     `env:"-" help:"With --not-happened: retry the ticket too, even one that a restore holds. A refund limit or a question about the order still stops it."`
	Reference   string   `env:"-" placeholder:"TEXT" help:"The service's id for the effect, or the name of the person whom you asked."`
	Way         book.Way `env:"-" placeholder:"WAY" help:"How you have paid a refund: cash, transfer, or gateway for a refund at its dashboard."`
}

func (f *outcomeFlags) fill(a *operator.TicketAction) error {
	a.Happened = f.Happened
	a.ThenRetry = f.Retry
	a.Reference = f.Reference
	a.Way = f.Way
	return nil
}

type byHandFlags struct {
	Reference string   `env:"-" placeholder:"TEXT" help:"The number of a voucher or a transfer."`
	Way       book.Way `env:"-" placeholder:"WAY" help:"How you have paid a refund: cash, transfer, or gateway for a refund at its dashboard."`
}

func (f *byHandFlags) fill(a *operator.TicketAction) error {
	a.Happened = true
	a.Reference = f.Reference
	a.Way = f.Way
	return nil
}
