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

	Relay   relayCmd   `cmd:"" help:"Carry tickets out without a server: a second pair of hands on the same file."`
	Demo    demoCmd    `cmd:"" help:"Run a throw-away appliance with sample customers and orders on a temporary file and a free port."`
	Prove   proveCmd   `cmd:"" help:"Prove the promises against real processes and real kills on temporary files."`
	Drill   drillCmd   `cmd:"" help:"Try on a private copy of the file, on the same disk, what a shop must survive: kills, power cuts, slow syncs."`
	Graph   graphCmd   `cmd:"" help:"Print the dependency graph, from the program's own wiring."`
	Health  healthCmd  `cmd:"" help:"Ask the running server whether it is ready: for scripts, containers and service managers."`
	Watch   watchCmd   `cmd:"" help:"Follow the file: one line for each thing that happens, from now on."`
	Doctor  doctorCmd  `cmd:"" help:"Check the file, the disk, the clock, the leases and the invariants, each with its SQL."`
	Credit  creditCmd  `cmd:"" help:"The credit book: customers, their limits and their accounts."`
	Order   orderCmd   `cmd:"" help:"Orders."`
	Receipt receiptCmd `cmd:"" help:"Print the proof receipt of an order: plain lines from its event to its effects, for sha256sum."`
	Report  reportCmd  `cmd:"" help:"Print the money of a day, a week or a month: sold, returned, waiting and failed, by currency and source."`
	Events  eventsCmd  `cmd:"" help:"Events."`
	Tickets ticketsCmd `cmd:"" help:"Tickets."`
	Targets targetsCmd `cmd:"" help:"Where effects go."`
	Passwd  passwdCmd  `cmd:"" help:"Give an account a password and a role, for the console and the API from other machines."`
	Token   tokenCmd   `cmd:"" help:"Tokens, by which programs on other machines are let in."`
	World   worldCmd   `cmd:"" help:"Run the lab's outside world: a payment gateway and a warehouse over HTTP, with faults on demand."`
	SQL     sqlCmd     `cmd:"" name:"sql" help:"Run one query that reads on the live file."`

	Backup  backupCmd  `cmd:"" help:"Make a checked copy of the file, also while the shop runs."`
	Restore restoreCmd `cmd:"" help:"Make a backup the shop's file, without sending anything twice."`
	Upgrade upgradeCmd `cmd:"" help:"Bring the file up to this program's schema, after a backup. A start does the same."`
	Move    moveCmd    `cmd:"" help:"Move the shop from its file to PostgreSQL, or back, and compare every table."`

	Config configCmd `cmd:"" help:"The file of settings."`
	Source sourceCmd `cmd:"" help:"Sources of orders."`
	Preset presetCmd `cmd:"" help:"List the vendors that there are presets for, or print a preset to copy and change."`

	Centre centreCmd `cmd:"" help:"A chain: boxes that report their orders to a central comanda."`

	Reconcile reconcileCmd `cmd:"" help:"Compare a gateway's statement with the refunds: missing, extra, different. Ends with 1 if they differ."`

	Prune  pruneCmd  `cmd:"" help:"Remove old bodies, attempts and done tickets of finished orders, and shrink the file."`
	Replay replayCmd `cmd:"" help:"Decide past orders again on a private copy, by today's settings, and tell the difference. Nothing is sent."`
	Forget forgetCmd `cmd:"" help:"Remove the personal data of one customer. Ids of orders, keys and sums stay."`

	Completion completionCmd `cmd:"" help:"Print the completion script of a shell."`
	Man        manCmd        `cmd:"" help:"Print the manual page in roff."`

	Manual  manualCmd  `cmd:"" name:"help" help:"Print a page of the manual, such as connect: how a shop is connected. Without a topic, list the pages."`
	Version versionCmd `cmd:"" help:"Print the versions of comanda, its commit, Go and SQLite."`
}

// serveGrammar is the server's part alone, since building the whole grammar would delay its start.
type serveGrammar struct {
	Help helpFlag `short:"h" env:"-" help:"Show this help, or a command's after its name."`

	Serve serveCmd `cmd:"" default:"withargs" help:"Take orders over HTTP and carry their tickets out: server and relay in one process. This is what comanda alone does."`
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

var errHelp = errors.New("help wanted")

// BeforeReset is called by kong when the flag was given.
func (helpFlag) BeforeReset() error { return errHelp }

type fileFlag struct {
	DB string `name:"db" default:"comanda.db" placeholder:"FILE" help:"The file, or a postgres:// address."`
	configFlag
}

// configFlag is read by environment.readFile, before the other flags have their values.
type configFlag struct {
	Config string `name:"config" placeholder:"FILE" help:"The settings, as TOML. Without it they are in the file beside --db with the same name, such as comanda.toml, if it is there."`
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
	Names []string `arg:"" optional:"" name:"proof" help:"A, B, C, D, relays, world, sources, money, kills, power or disk; the first five when none is named."`
	All   bool     `env:"-" help:"Run every proof there is."`
	As    []string `env:"-" placeholder:"GATEWAY" help:"For the proof world: try the presets of these gateways, by commas, or of all."`
	JSON  bool     `name:"json" env:"-" help:"Print one JSON document."`
	Dir   string   `env:"-" placeholder:"DIR" help:"Where the temporary files go; the system's place if not given."`
	Keep  string   `env:"-" placeholder:"DIR" help:"Keep the closed files of the proofs in this directory."`

	DB          string `name:"db" env:"-" placeholder:"URL" help:"Prove on this PostgreSQL, in schemas that are dropped afterwards. Only the proofs' own sessions are ended."`
	OwnPostgres bool   `env:"-" help:"Prove on a throw-away PostgreSQL, which is killed too. Its programs must be installed."`
	langFlag
}

type drillCmd struct {
	DB   string        `name:"db" env:"-" default:"comanda.db" placeholder:"FILE" help:"The file to copy; it is read once and not touched."`
	Time time.Duration `env:"-" default:"1m" placeholder:"DURATION" help:"How long to kill and to cut the power, 2s to 24h."`
	Dir  string        `env:"-" placeholder:"DIR" help:"Where the copy lies meanwhile; beside the file if not given."`
	JSON bool          `name:"json" env:"-" help:"Print one JSON document."`
}

type graphCmd struct {
	Format string `enum:"text,mermaid,svg,json" default:"text" placeholder:"FORMAT" help:"text, mermaid, svg or json."`
	fileFlag
	langFlag
}

type doctorCmd struct {
	fileFlag
	AcceptLoss bool   `env:"-" help:"Take orders again although acknowledged rows are missing from the file. An epoch begins, as after a restore."`
	Machine    string `placeholder:"NAME" help:"This machine's name, where the system's id changes, as in containers."`
	settings.TLSFlags
	jsonFlag
}

// The address is that of serve, and so is its twin: in a container both read the same settings.
type healthCmd struct {
	Addr string        `default:"127.0.0.1:8080" placeholder:"HOST:PORT" help:"Where the server listens."`
	URL  string        `name:"url" placeholder:"URL" help:"The server's base address instead of --addr, such as https://shop.example:8443."`
	CA   string        `name:"ca" placeholder:"FILE" help:"Trust the certificates in this PEM file instead of the system's."`
	Cert string        `name:"tls-cert" placeholder:"FILE" help:"The server's certificate: --addr is asked over TLS, and believed if it has this very one."`
	Wait time.Duration `default:"0s" placeholder:"DURATION" help:"Ask again and again for so long until it is ready, 0 to 1h."`
	configFlag
	jsonFlag
}

type watchCmd struct {
	fileFlag
	Since *int64 `placeholder:"SEQ" help:"Begin after this place in the sequence instead of now, 0 for all that the file remembers."`
	JSON  bool   `name:"json" help:"Print one JSON object a line."`
}

type creditCmd struct {
	Set  creditSetCmd  `cmd:"" help:"Set a customer's limit in a currency. It is for each order alone, unless the customer has an account."`
	Get  creditGetCmd  `cmd:"" help:"Show a customer's limits, or the one in a currency."`
	List creditListCmd `cmd:"" help:"List all limits."`

	Customers creditCustomersCmd `cmd:"" help:"List or find customers, with limit, balance and available credit."`
	History   creditHistoryCmd   `cmd:"" help:"List the orders, returns and payments on a customer's account, newest first."`
	Name      creditNameCmd      `cmd:"" help:"Give a customer a name."`
	Mode      creditModeCmd      `cmd:"" help:"Make limits accounts that unpaid orders draw down, for a customer or the whole book."`
	Pay       creditPayCmd       `cmd:"" help:"Note a customer's payment, once for its id."`
	Undo      creditUndoCmd      `cmd:"" help:"Take back a payment that was noted by mistake. It leaves the takings of its day."`
	Charge    creditChargeCmd    `cmd:"" help:"Add to a balance without an order: an old debt, or money paid out."`
	Import    creditImportCmd    `cmd:"" help:"Set limits from a list in CSV or xlsx. It shows the changes; --yes makes them."`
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
	Show   orderShowCmd   `cmd:"" help:"Tell the story of an order, from its event to its effects."`
	Held   orderHeldCmd   `cmd:"" help:"List the orders that wait for a person, with the cause."`
	Decide orderDecideCmd `cmd:"" help:"Decide orders that wait for a person."`
	Refund orderRefundCmd `cmd:"" help:"Give back a part of a delivered order: some money, and articles."`
	Undo   orderUndoCmd   `cmd:"" help:"Undo a part refund of which nothing has left."`

	Money      orderMoneyCmd    `cmd:"" help:"Print where an order's money stands, its open questions, and the commands that answer them."`
	Answer     orderAnswerCmd   `cmd:"" help:"Answer a question about an order's money."`
	PaidBack   orderPaidBackCmd `cmd:"" help:"Record that you have paid a return another way, so that it is not sent."`
	NoteRefund orderNoteCmd     `cmd:"" help:"Record a refund that was made elsewhere, and that comanda did not owe."`
	SendRest   orderRestCmd     `cmd:"" help:"Send what a return still lacks."`
	GiveUp     orderGiveUpCmd   `cmd:"" help:"Record that what a return still lacks will not be paid."`
	Cancel     orderCancelCmd   `cmd:"" help:"Cancel an order or some of its articles: stop what has not left, and give its money back."`
	Strike     orderStrikeCmd   `cmd:"" help:"Record that a refund which the shop or a person reported did not happen."`
	Separate   orderSeparateCmd `cmd:"" help:"Count a record that was joined by amount as a refund of its own."`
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
	Show eventShowCmd `cmd:"" help:"Show an event, its body as it came, and the decision of its order."`
}

type eventShowCmd struct {
	Event string `arg:"" name:"event-id" help:"The event's id."`
	fileFlag
	jsonFlag
}

type ticketsCmd struct {
	List ticketListCmd `cmd:"" help:"List tickets, newest first."`
	Show ticketShowCmd `cmd:"" help:"Show a ticket and its attempts."`

	Retry   ticketRetryCmd   `cmd:"" help:"Retry dead tickets, or waiting ones at once; tickets in review need --confirm."`
	Discard ticketDiscardCmd `cmd:"" help:"Give up on tickets that were not carried out."`
	Resolve ticketResolveCmd `cmd:"" help:"State whether tickets with an unknown or pending outcome happened."`
	Settle  ticketSettleCmd  `cmd:"" help:"Note failed tickets as done by hand, such as a refund paid in cash."`
	Fail    ticketFailCmd    `cmd:"" help:"State that done or pending refunds have failed at the gateway; they go to review."`
}

type ticketListCmd struct {
	Status     string `placeholder:"STATUS" help:"Only pending, processing, done, dead, review or discarded ones."`
	EffectType string `placeholder:"TYPE" help:"Only those of an effect type, such as issue_refund."`
	Order      string `placeholder:"ORDER_ID" help:"Only those of an order."`
	Limit      int    `default:"100" placeholder:"N" help:"At most so many, 1 to 1000000."`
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
