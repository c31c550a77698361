package cli

import (
	"errors"
	"time"

	"github.com/alecthomas/kong"

	"comanda/handlers/settings"
	"comanda/store"
)

// grammar is every command and flag that there is. Flags get their environment twins by name
// (--no-relay is COMANDA_NO_RELAY); env:"-" is a flag without one.
type grammar struct {
	serveGrammar

	Relay   relayCmd   `cmd:"" help:"Run a relay without the HTTP server."`
	Demo    demoCmd    `cmd:"" help:"Run a sample shop with its console. It uses a temporary file and a free port."`
	Prove   proveCmd   `cmd:"" help:"Show that crashes and repeats lose and double nothing. The proofs start and kill real processes, on temporary files."`
	Drill   drillCmd   `cmd:"" help:"Test a copy of your database with kills, power cuts and slow syncs, on the same disk."`
	Graph   graphCmd   `cmd:"" help:"Print the graph of the program's parts and effects."`
	Health  healthCmd  `cmd:"" help:"Ask the running server whether it is ready. The exit code is 0 if it is."`
	Watch   watchCmd   `cmd:"" help:"Print a line for each change in the database, from now on."`
	Doctor  doctorCmd  `cmd:"" help:"Check the database, the disk and the clock."`
	Credit  creditCmd  `cmd:"" help:"Manage customers, their credit limits and their debts."`
	Order   orderCmd   `cmd:"" help:"Look at orders, decide them, and give money back."`
	Receipt receiptCmd `cmd:"" help:"Print an order's audit trail, from its event to its effects, in a form that sha256sum can check."`
	Report  reportCmd  `cmd:"" help:"Print the sales and refunds of a day, a week or a month. They are added up by currency and source."`
	Events  eventsCmd  `cmd:"" help:"Look at the events that orders came with."`
	Tickets ticketsCmd `cmd:"" help:"Look at tickets, and deal with those that have failed."`
	Targets targetsCmd `cmd:"" help:"Manage the targets, such as the payment gateway and the warehouse."`
	Passwd  passwdCmd  `cmd:"" help:"Set the password of a login. A login opens the console and the API from other machines."`
	Token   tokenCmd   `cmd:"" help:"Manage the tokens with which other programs use the API."`
	World   worldCmd   `cmd:"" help:"Run a practice gateway and warehouse, which fail on demand."`
	SQL     sqlCmd     `cmd:"" name:"sql" help:"Run one read-only SQL query on the database."`

	Backup  backupCmd  `cmd:"" help:"Make a checked copy of the database. The shop can keep running."`
	Restore restoreCmd `cmd:"" help:"Replace the database with a backup, without sending anything twice."`
	Upgrade upgradeCmd `cmd:"" help:"Upgrade the database to this program's schema, after a backup. Starting comanda does the same."`
	Move    moveCmd    `cmd:"" help:"Move the shop from its file to PostgreSQL, or back, and compare every table."`

	Config configCmd `cmd:"" help:"Check the settings in comanda.toml."`
	Source sourceCmd `cmd:"" help:"Look after the connected shops and the webhooks that they send."`
	Preset presetCmd `cmd:"" help:"List the vendors that there are presets for, or print a preset to copy and change."`

	Centre centreCmd `cmd:"" help:"Manage a chain of shops, whose boxes report their orders to a central comanda."`

	Reconcile reconcileCmd `cmd:"" help:"Compare a gateway's statement with comanda's refunds. The exit code is 1 if they differ."`

	Prune  pruneCmd  `cmd:"" help:"Remove old bodies, attempts and done tickets of finished orders, and shrink the file."`
	Replay replayCmd `cmd:"" help:"Decide past orders again with today's settings, and show what would change. It works on a copy and sends nothing."`
	Forget forgetCmd `cmd:"" help:"Remove one customer's personal data. Order ids, keys and amounts stay."`

	Completion completionCmd `cmd:"" help:"Print the completion script of a shell."`
	Man        manCmd        `cmd:"" help:"Print the man page."`

	Manual  manualCmd  `cmd:"" name:"help" help:"Print a page of the manual, such as connect: how a shop is connected. Without a topic, list the pages."`
	Version versionCmd `cmd:"" help:"Print the versions of comanda, its commit, Go and SQLite."`
}

// serveGrammar is the server's part alone, since building the whole grammar would delay its start.
type serveGrammar struct {
	Help    helpFlag    `short:"h" env:"-" help:"Show this help, or a command's after its name."`
	HelpAll helpAllFlag `env:"-" help:"Show every command, or every flag of a command."`

	Serve serveCmd `cmd:"" default:"withargs" help:"Take orders and carry them out. This is what comanda does without a command."`
}

// grammarFor returns the grammar that a command line needs.
func grammarFor(args []string) targetGrammar {
	if len(args) == 0 || args[0] == "serve" {
		return &serveGrammar{}
	}
	return &grammar{}
}

// targetGrammar is a grammar with commands that take the flags of targets.
type targetGrammar interface{ addTargets(names []string) }

func (g *serveGrammar) addTargets(names []string) { g.Serve.AddTargets(names) }

func (g *grammar) addTargets(names []string) {
	g.Serve.AddTargets(names)
	g.Relay.AddTargets(names)
	g.Targets.Test.AddTargets(names)
}

// documentedTargets are the targets that the manual describes. Help, Flags and Commands, which check documents, use
// them; a running program uses Program.TargetNames.
var documentedTargets = []string{store.LedgerRefund, store.LedgerInventory, store.LedgerRelease}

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

type fileFlag struct {
	DB string `name:"db" default:"comanda.db" placeholder:"FILE" help:"The database. Give a file, or a postgres:// address."`
	configFlag
}

// configFlag is read by environment.readFile, before the other flags have their values.
type configFlag struct {
	Config string `name:"config" placeholder:"FILE" help:"The settings file, such as comanda.toml. Without this flag, comanda looks beside the database: shop.toml for shop.db."`
}

type jsonFlag struct {
	JSON bool `name:"json" help:"Print one JSON document."`
}

// langFlag has a twin in every command, also in those that read no other variable: it changes no more than words.
type langFlag struct {
	Lang string `enum:"en,es" default:"en" placeholder:"LANG" help:"The language of the output: en or es."`
}

type serveCmd struct {
	fileFlag
	settings.ServeFlags
}

type relayCmd struct {
	fileFlag
	settings.RelayFlags
}

// demoCmd, proveCmd and drillCmd read no environment variable but the language's: their processes must not meet the
// settings of a real shop.
type demoCmd struct {
	LogFormat string `env:"-" enum:"text,json" default:"text" placeholder:"FORMAT" help:"How to log: text or json."`
	LogLevel  string `env:"-" enum:"debug,info,warn,error" default:"info" placeholder:"LEVEL" help:"What to log: debug, info, warn or error."`
	langFlag
}

type proveCmd struct {
	Names []string `arg:"" optional:"" name:"proof" help:"A, B, C, D, relays, world, sources, money, kills, power or disk. Without a name, the first five run."`
	All   bool     `env:"-" help:"Run every proof there is."`
	As    []string `env:"-" placeholder:"GATEWAY" help:"With the proof world: test the presets of these gateways. Separate them by commas, or give all."`
	SQL   bool     `name:"sql" env:"-" help:"Show the query of every check. A check that fails always shows its query."`
	JSON  bool     `name:"json" env:"-" help:"Print one JSON document."`
	Dir   string   `env:"-" placeholder:"DIR" help:"The directory for temporary files. Without this flag it is the system's."`
	Keep  string   `env:"-" placeholder:"DIR" help:"Keep the closed files of the proofs in this directory."`

	DB          string `name:"db" env:"-" placeholder:"URL" help:"Prove on this PostgreSQL, in schemas that are dropped afterwards. Only the proofs' own sessions are ended."`
	OwnPostgres bool   `env:"-" help:"Prove on a throw-away PostgreSQL, which is killed too. Its programs must be installed."`
	langFlag
}

type drillCmd struct {
	DB   string        `name:"db" env:"-" default:"comanda.db" placeholder:"FILE" help:"The database to copy. It is read once and not changed."`
	Time time.Duration `env:"-" default:"1m" placeholder:"DURATION" help:"How long to kill and to cut the power, 2s to 24h."`
	Dir  string        `env:"-" placeholder:"DIR" help:"The directory for the temporary copy. Without this flag it is that of the database."`
	JSON bool          `name:"json" env:"-" help:"Print one JSON document."`
}

type graphCmd struct {
	Format string `enum:"text,mermaid,svg,json" default:"text" placeholder:"FORMAT" help:"text, mermaid, svg or json."`
	fileFlag
	langFlag
}

type doctorCmd struct {
	fileFlag
	AcceptLoss bool   `env:"-" help:"Take orders again although the database has lost confirmed data. comanda then takes the same care as after a restore."`
	Machine    string `placeholder:"NAME" help:"A fixed name for this machine. Give one where the system's id changes, as in a container."`
	SQL        bool   `name:"sql" help:"Show the query of every check. A check that finds something wrong always shows its query."`
	settings.TLSFlags
	jsonFlag
}

// The address is that of serve, and so is its twin: in a container both read the same settings.
type healthCmd struct {
	Addr string        `default:"127.0.0.1:8080" placeholder:"HOST:PORT" help:"Where the server listens."`
	URL  string        `name:"url" placeholder:"URL" help:"The server's base address instead of --addr, such as https://shop.example:8443."`
	CA   string        `name:"ca" placeholder:"FILE" help:"Trust the certificates in this PEM file instead of the system's."`
	Cert string        `name:"tls-cert" placeholder:"FILE" help:"The server's certificate. comanda asks --addr over TLS, and accepts only this certificate."`
	Wait time.Duration `default:"0s" placeholder:"DURATION" help:"Keep asking for this long until the server is ready, 0 to 1h."`
	configFlag
	jsonFlag
}

type watchCmd struct {
	fileFlag
	Since *int64 `placeholder:"SEQ" help:"Start after this sequence number instead of now. 0 starts with the oldest change that is kept."`
	JSON  bool   `name:"json" help:"Print one JSON object a line."`
}

type creditCmd struct {
	Set  creditSetCmd  `cmd:"" help:"Set a customer's credit limit in a currency. It is for each order alone, unless the customer has an account."`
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

type creditSetCmd struct {
	Customer string `arg:"" help:"The customer's id or name."`
	Amount   string `arg:"" help:"The most that one order may cost, or that an account may owe, such as 5000.00."`
	Currency string `arg:"" help:"ISO 4217 code, such as MXN."`
	fileFlag
	jsonFlag
}

type creditGetCmd struct {
	Customer string `arg:"" help:"The customer's id or name."`
	Currency string `arg:"" optional:"" help:"ISO 4217 code, such as MXN."`
	fileFlag
	jsonFlag
}

type creditListCmd struct {
	fileFlag
	jsonFlag
}

type orderCmd struct {
	Show   orderShowCmd   `cmd:"" help:"Show an order and all that has happened to it."`
	Held   orderHeldCmd   `cmd:"" help:"List the orders that wait for a person, with the cause."`
	Decide orderDecideCmd `cmd:"" help:"Decide orders that wait for a person."`
	Refund orderRefundCmd `cmd:"" help:"Give back some of an order's money, and articles. The order must have been delivered."`
	Undo   orderUndoCmd   `cmd:"" help:"Undo a part refund that has not been sent yet."`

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

type orderShowCmd struct {
	Order string `arg:"" name:"order-id" help:"The order's id."`
	fileFlag
	jsonFlag
}

type receiptCmd struct {
	Order string `arg:"" name:"order-id" help:"The order's id."`
	fileFlag
	jsonFlag
}

type eventsCmd struct {
	Show eventShowCmd `cmd:"" help:"Show an event with its original body, and the decision of its order."`
}

type eventShowCmd struct {
	Event string `arg:"" name:"event-id" help:"The event's id."`
	fileFlag
	jsonFlag
}

type ticketsCmd struct {
	List ticketListCmd `cmd:"" help:"List tickets, newest first."`
	Show ticketShowCmd `cmd:"" help:"Show a ticket and its attempts."`

	Retry   ticketRetryCmd   `cmd:"" help:"Retry dead tickets, or end the wait of pending ones. Tickets in review need --confirm."`
	Discard ticketDiscardCmd `cmd:"" help:"Give up on tickets that were not carried out."`
	Resolve ticketResolveCmd `cmd:"" help:"Record whether tickets with an unknown or pending outcome were carried out."`
	Settle  ticketSettleCmd  `cmd:"" help:"Record that you have done the work of failed tickets by hand, such as a refund in cash."`
	Fail    ticketFailCmd    `cmd:"" help:"Record that done or pending refunds have failed at the gateway. They go to review."`
}

type ticketListCmd struct {
	Status     string `placeholder:"STATUS" help:"List only tickets in this state: pending, processing, done, dead, review or discarded."`
	EffectType string `placeholder:"TYPE" help:"List only tickets of this effect type, such as issue_refund."`
	Order      string `placeholder:"ORDER_ID" help:"List only the tickets of this order."`
	Limit      int    `default:"100" placeholder:"N" help:"The most tickets to list, 1 to 1000000."`
	fileFlag
	jsonFlag
}

type ticketShowCmd struct {
	ID int64 `arg:"" name:"id" help:"The ticket's number."`
	fileFlag
	jsonFlag
}

type sqlCmd struct {
	Query string `arg:"" help:"The query, such as 'SELECT * FROM outbox_v'."`
	fileFlag
	jsonFlag
}

type completionCmd struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"bash, zsh or fish."`
}

type manCmd struct{}

type versionCmd struct {
	jsonFlag
}

// parser builds the parser for a grammar. The twins are taken away from kong, which would read the
// process's own environment, and looked up in environ instead.
func parser(g targetGrammar, targets, environ []string) (*kong.Kong, *environment, error) {
	g.addTargets(targets)
	env := newEnvironment(environ)
	k, err := kong.New(g, kong.Name("comanda"), kong.NoDefaultHelp(), kong.DefaultEnvars("COMANDA"),
		kong.Exit(func(int) {}), kong.Resolvers(kong.ResolverFunc(env.resolve)), kong.WithBeforeResolve(env.readFile))
	if err != nil {
		return nil, nil, err
	}
	eachNode(k.Model.Node, func(n *kong.Node) {
		for _, f := range n.Flags {
			f.Tag.Envs = nil // Flag.Envs stays, for the help and for env.resolve
		}
	})
	return k, env, nil
}

func eachNode(n *kong.Node, do func(*kong.Node)) {
	do(n)
	for _, child := range n.Children {
		eachNode(child, do)
	}
}
