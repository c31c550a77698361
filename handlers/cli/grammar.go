package cli

import (
	"cmp"
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"comanda/handlers/settings/cmdline"
)

// grammar is every command and flag that there is. Flags get their environment twins by name
// (--no-relay is COMANDA_NO_RELAY); env:"-" is a flag without one.
type grammar struct {
	serveGrammar

	Relay   relayCmd   `cmd:"" help:"Run a relay without the HTTP server."`
	Demo    demoCmd    `cmd:"" help:"Watch the graph in a browser, and try to break it. The demo has a sample shop on a temporary file."`
	Prove   proveCmd   `cmd:"" help:"Show that crashes and repeats lose and double nothing. The proofs start and kill real processes, on temporary files."`
	Try     tryCmd     `cmd:"" help:"See every way in which a workflow can end. It needs no server and no secret, and sends nothing."`
	Dev     devCmd     `cmd:"" help:"Serve your settings for development and tests. It has a temporary database, a fake Stripe and a clock that a test can move."`
	Diff    diffCmd    `cmd:"" help:"See what new settings would change in real runs. It only reads, and needs no secret."`
	Drill   drillCmd   `cmd:"" help:"Test a copy of your database with kills, power cuts and slow syncs, on the same disk."`
	Graph   graphCmd   `cmd:"" help:"Print the graph of the program's parts, effects and workflows."`
	Health  healthCmd  `cmd:"" help:"Ask the running server whether it is ready. The exit code is 0 if it is."`
	Watch   watchCmd   `cmd:"" help:"Print a line for each change in the database, from now on."`
	Doctor  doctorCmd  `cmd:"" help:"Check the database, the disk and the clock."`
	Credit  creditCmd  `cmd:"" help:"Manage customers, their credit limits and their debts."`
	Order   orderCmd   `cmd:"" help:"Look at orders, decide them, and give money back."`
	Receipt receiptCmd `cmd:"" help:"Print an order's audit trail, from its event to its effects, in a form that sha256sum can check."`
	Report  reportCmd  `cmd:"" help:"Print the sales, profit and refunds of a period. They are added up by currency, source, article and cashier."`
	Events  eventsCmd  `cmd:"" help:"Look at the events that orders came with."`
	Tickets ticketsCmd `cmd:"" help:"Look at tickets, and deal with those that have failed."`
	Runs    runsCmd    `cmd:"" help:"Look at the runs of workflows, and deal with those that need attention."`
	Targets targetsCmd `cmd:"" help:"Manage the services that comanda calls, such as your effects and the payment gateway."`
	AppDB   appDBCmd   `cmd:"" name:"app-db" help:"Look after the table that comanda reads in your application's own SQLite file."`
	Passwd  passwdCmd  `cmd:"" help:"Add a user, or set a user's password. A user can log in to the console from other machines."`
	Code    codeCmd    `cmd:"" help:"Print the address and the one-time code with which a new box is set up from a phone."`
	Token   tokenCmd   `cmd:"" help:"Manage the tokens with which other programs use the API."`
	World   worldCmd   `cmd:"" help:"Run a practice gateway and warehouse, which fail on demand."`
	SQL     sqlCmd     `cmd:"" name:"sql" help:"Run one read-only SQL query on the database."`

	Backup  backupCmd  `cmd:"" help:"Make a checked copy of the database. The server can keep running."`
	Restore restoreCmd `cmd:"" help:"Replace the database with a backup, without sending anything twice."`
	Repair  repairCmd  `cmd:"" help:"Save all that can be read from a damaged database into a new one. It only shows what is lost until you add --yes."`
	Upgrade upgradeCmd `cmd:"" help:"Upgrade the database to this program's schema. A SQLite file is backed up first. Starting comanda does the same."`
	Migrate migrateCmd `cmd:"" help:"Create the tables or bring them up to date, and exit. It is for a deploy pipeline: it sends nothing and needs no secret of an effect. A file is backed up first, and PostgreSQL is not."`
	Move    moveCmd    `cmd:"" help:"Move the database from its file to PostgreSQL, or back, and compare every table."`

	Differences differencesCmd `cmd:"" help:"After a restore, deal with what the replaced file knew better than the backup."`

	Service serviceCmd `cmd:"" help:"Run comanda as a Windows service, which starts at boot."`

	Config configCmd `cmd:"" help:"Check the settings in comanda.toml."`
	Source sourceCmd `cmd:"" help:"Look after the connected shops and the messages that they send."`
	Preset presetCmd `cmd:"" help:"List the vendors that there are presets for, or print a preset to copy and change."`

	Centre centreCmd `cmd:"" help:"Manage a chain of shops, whose boxes report their orders to a central comanda."`

	Articles articlesCmd `cmd:"" help:"Import, list and export the articles that the till sells, with their stock."`
	Till     tillCmd     `cmd:"" help:"Export the till's receipts for the accountant."`

	Reconcile reconcileCmd `cmd:"" help:"Compare a gateway's statement with comanda's refunds. The exit code is 1 if they differ."`

	Prune  pruneCmd  `cmd:"" help:"Remove old bodies, attempts and finished tickets, and shrink the file."`
	Replay replayCmd `cmd:"" help:"Decide past orders again with today's settings, and show what would change. It works on a copy and sends nothing."`
	Forget forgetCmd `cmd:"" help:"Remove one customer's personal data. Order ids, keys and amounts stay. It shows what it will erase, and asks."`

	Completion completionCmd `cmd:"" help:"Print the completion script of a shell."`
	Man        manCmd        `cmd:"" help:"Print the man page."`

	Manual  manualCmd  `cmd:"" name:"help" help:"Print a page of the manual, such as workflows. Without a topic, list the usual commands and the pages."`
	Version versionCmd `cmd:"" help:"Print the versions of comanda, its commit, Go and SQLite."`
}

// serveGrammar is the server's part alone, since building the whole grammar would delay its start.
type serveGrammar struct {
	Help    helpFlag    `short:"h" env:"-" help:"Show this help, or a command's after its name."`
	HelpAll helpAllFlag `env:"-" help:"Show every command, or every flag of a command."`

	Serve serveCmd `cmd:"" default:"withargs" help:"Run the server, the relay and the console. This is what comanda does without a command."`
}

// grammarFor returns the grammar that a command line needs.
func grammarFor(args []string) targetGrammar {
	if len(args) == 0 || args[0] == "serve" {
		return &serveGrammar{}
	}
	return &grammar{}
}

// onlyNamed leaves out the commands that a command line does not name, since building them takes longer than most commands
// run. serve stays, because its flags are the settings of comanda.toml. A line that names no command gets them all, and
// so does a command that tells of the others.
func onlyNamed(args []string) []kong.Option {
	if len(args) == 0 || slices.Contains([]string{"help", "man", "completion"}, args[0]) {
		return nil
	}
	var others []string
	named := false
	for f := range reflect.TypeFor[grammar]().Fields() {
		switch {
		case f.Anonymous:
		case cmp.Or(f.Tag.Get("name"), strings.ToLower(f.Name)) == args[0]:
			named = true
		default:
			others = append(others, f.Name)
		}
	}
	if !named {
		return nil
	}
	return []kong.Option{kong.IgnoreFields(`^grammar\.(` + strings.Join(others, "|") + `)$`)}
}

// targetGrammar is a grammar with commands that take the flags of targets.
type targetGrammar interface{ addTargets(names []string) }

func (g *serveGrammar) addTargets(names []string) { g.Serve.AddTargets(names) }

func (g *grammar) addTargets(names []string) {
	g.Serve.AddTargets(names)
	g.Relay.AddTargets(names)
	g.Targets.Test.AddTargets(names)
}

// helpFlag stops the parsing where it stands and has the help of the command so far printed.
type helpFlag bool

// helpAllFlag does the same for the full help.
type helpAllFlag bool

var (
	errHelp    = errors.New("help wanted")
	errHelpAll = errors.New("the full help wanted")
)

// BeforeReset is called by kong when the flag was given.
func (helpFlag) BeforeReset() error { return errHelp }

// BeforeReset is called by kong when the flag was given.
func (helpAllFlag) BeforeReset() error { return errHelpAll }

type creditCmd struct {
	Set  creditSetCmd  `cmd:"" help:"Set a customer's credit limit in a currency. It covers the debt of unpaid orders, unless its mode is order."`
	Get  creditGetCmd  `cmd:"" help:"Show a customer's limits, or the one in a currency."`
	List creditListCmd `cmd:"" help:"List all limits."`

	Customers creditCustomersCmd `cmd:"" help:"List or find customers, with limit, balance and available credit."`
	History   creditHistoryCmd   `cmd:"" help:"List the orders, returns and payments on a customer's account, newest first."`
	Name      creditNameCmd      `cmd:"" help:"Give a customer a name."`
	Mode      creditModeCmd      `cmd:"" help:"Choose whether unpaid orders use up a limit, for one customer or for all."`
	Pay       creditPayCmd       `cmd:"" help:"Record a customer's payment. A repeat with the same --id counts once."`
	Undo      creditUndoCmd      `cmd:"" help:"Take back a payment that was recorded by mistake. It no longer counts in its day's takings."`
	Charge    creditChargeCmd    `cmd:"" help:"Add to a customer's debt without an order, such as an old debt or money paid out."`
	Import    creditImportCmd    `cmd:"" help:"Set limits from a CSV or xlsx file. It only shows the changes until you add --yes."`
}

type articlesCmd struct {
	Import articlesImportCmd `cmd:"" help:"Add and change articles from a CSV or xlsx file. It only shows the changes until you add --yes."`
	List   articlesListCmd   `cmd:"" help:"List or find articles, with price and stock."`
	Export articlesExportCmd `cmd:"" help:"Print all articles with their stock as CSV, which import can read."`

	Unmatched articlesUnmatchedCmd `cmd:"" help:"List the lines of orders that name no article, each with its likely one."`
	Match     articlesMatchCmd     `cmd:"" help:"Say which article such a line is, and book what its stock has missed."`
}

type orderCmd struct {
	Show   orderShowCmd   `cmd:"" help:"Show an order and all that has happened to it."`
	Find   orderFindCmd   `cmd:"" help:"Find orders by their number, customer, article or amount."`
	Held   orderHeldCmd   `cmd:"" help:"List the orders that need attention, with the cause."`
	Decide orderDecideCmd `cmd:"" help:"Decide orders that need attention."`
	Refund orderRefundCmd `cmd:"" help:"Give back some of an order's money, and articles. The order must have been delivered."`
	Undo   orderUndoCmd   `cmd:"" help:"Undo a refund that you asked for, if it has not been sent yet."`

	Money      orderMoneyCmd    `cmd:"" help:"Show what was paid and given back for an order. It also lists the open questions, with the commands that answer them."`
	Answer     orderAnswerCmd   `cmd:"" help:"Answer a question about an order's money."`
	PaidBack   orderPaidBackCmd `cmd:"" help:"Record that you have paid a return yourself, so that comanda does not send it."`
	NoteRefund orderNoteCmd     `cmd:"" help:"Record a refund that was made elsewhere, and that comanda did not owe."`
	SendRest   orderRestCmd     `cmd:"" help:"Send the amount that is still owed for a return."`
	GiveUp     orderGiveUpCmd   `cmd:"" help:"Record that the amount still owed for a return will not be paid."`
	Cancel     orderCancelCmd   `cmd:"" help:"Cancel an order or some of its articles. comanda stops the tickets that were not sent yet, and gives the money back."`
	Strike     orderStrikeCmd   `cmd:"" help:"Record that a refund which the shop or a person reported did not happen."`
	Separate   orderSeparateCmd `cmd:"" help:"Count a record as a separate refund, although comanda matched it to another by its amount."`
	Join       orderJoinCmd     `cmd:"" help:"Count two records as one refund."`
	PayForReal orderRealCmd     `cmd:"" help:"Send a return that was only simulated to the gateway."`
}

type eventsCmd struct {
	Show eventShowCmd `cmd:"" help:"Show an event with its original body, and the decision of its order."`
}

type ticketsCmd struct {
	List ticketListCmd `cmd:"" help:"List tickets, newest first."`
	Show ticketShowCmd `cmd:"" help:"Show a ticket and its attempts."`

	kong.Plugins // a command for each act, from ticketActCommands
}

type targetsCmd struct {
	List   targetListCmd   `cmd:"" help:"List the effects with their state."`
	Test   targetTestCmd   `cmd:"" help:"Check an effect's address and token. Only a lookup is sent."`
	Check  targetCheckCmd  `cmd:"" help:"Test whether your service honours idempotency keys. Without --payload, only check that your application has its functions. With it, the requests are real, and no ticket is written. The exit code is 0 only if the responses support the effect's settings."`
	Pause  targetPauseCmd  `cmd:"" help:"Send nothing of an effect until it is resumed."`
	Resume targetResumeCmd `cmd:"" help:"Resume sending to a target. This ends its pause, its hold, and the waits of its tickets."`
	Local  targetLocalCmd  `cmd:"" help:"Stop using an effect's address, and only simulate its effects from now on."`
}

type sourceCmd struct {
	List  sourceListCmd  `cmd:"" help:"List the sources with their state, or the messages of one."`
	Save  sourceSaveCmd  `cmd:"" help:"Save a message as it arrived, in a file that source test can read."`
	Retry sourceRetryCmd `cmd:"" help:"Read messages again that were set aside or skipped. Waiting ones are read at once."`
	Close sourceCloseCmd `cmd:"" help:"Close messages that were set aside and need no more attention."`
	Test  sourceTestCmd  `cmd:"" help:"Show what a message on the standard input would lead to. Nothing is sent, and no database is opened."`
}

type configCmd struct {
	Check configCheckCmd `cmd:"" help:"Explain the settings and list their faults. No connection is made, and the database is not changed."`
}

type tokenCmd struct {
	Add    tokenAddCmd    `cmd:"" help:"Make a token for a program, and show it once."`
	List   tokenListCmd   `cmd:"" help:"List the tokens by name, with their last use."`
	Revoke tokenRevokeCmd `cmd:"" help:"Revoke a token, so that it no longer works."`
}

type centreCmd struct {
	Add    centreAddCmd    `cmd:"" help:"At the centre: let a box report, and show its token once."`
	Revoke centreRevokeCmd `cmd:"" help:"At the centre: end a box's token. Its orders stay."`
	Boxes  centreBoxesCmd  `cmd:"" help:"At the centre: list the boxes, and when each was last heard."`
	Orders centreOrdersCmd `cmd:"" help:"At the centre: list the boxes' orders with their outcomes."`
	Report centreReportCmd `cmd:"" help:"At the centre: print the money of a day, a week or a month, by box and currency."`
	Resend centreResendCmd `cmd:"" help:"At a box: report all past orders again. Nothing counts twice."`
}

// parser builds the parser for a grammar, with the flags of the targets and the commands of the acts on tickets.
func parser(g targetGrammar, targets, environ []string, more ...kong.Option) (*kong.Kong, *cmdline.Environment, error) {
	g.addTargets(targets)
	if whole, ok := g.(*grammar); ok {
		whole.Tickets.Plugins = ticketActCommands()
	}
	return cmdline.New(g, environ, more...)
}
