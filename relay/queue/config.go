package queue

import (
	"cmp"
	"database/sql"
	"log/slog"
	"os"
	"reflect"
	"time"

	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"comanda/schema/translate"
)

// Config describes a [Queue]. Only Database and Tasks are required. The same Config serves [Open], and as Env.Queue a program with
// the console and comanda.toml: see [comanda/handlers/app].
//
// Give all processes of a database the same Config. During a rolling deploy, the definitions of the latest [Open] apply, and a
// process leaves the tickets pending whose effect it lacks. A program that only adds tickets can use [comanda/store/enqueue].
type Config struct {
	// Database is the path of a SQLite file, or a postgres:// URL. Open must be the one that creates the file, so give a
	// SQLite database that you have already to AppDB. On PostgreSQL, new tables go into the schema comanda, unless the
	// URL names another with search_path.
	Database string

	// Tasks are the effects and workflows. Those that a workflow or a Periodic names need not be listed.
	Tasks []Task

	// Strict turns the warnings of [Open] into errors. Open warns if a workflow's expressions show that a payload will lack a
	// required field, as after a misspelt member. With or without Strict, no function is called with such a payload.
	Strict bool

	// AppDB is the program's own database, on SQLite or PostgreSQL. Any driver will do but a second one called "sqlite", such as
	// github.com/glebarez/sqlite. The queue does not close it. The functions
	// of [NewTxEffect] get their transactions on it, and by default on [Queue.SQLite].
	//
	// If it and Database are two SQLite files, tickets, runs and signals are added in its transactions too. They go into its table
	// comanda_outbox, which your own migration creates as "comanda help effects" shows, and which the queue reads through this pool.
	AppDB *sql.DB

	// Periodic adds tickets on schedules. To remove a schedule, deploy once with its effect in Tasks.
	Periodic []Periodic

	// Zone is the time zone of those schedules, such as "America/Mexico_City". The default is "UTC".
	Zone string

	// Logger gets one line for each attempt, and a warning for whatever needs an operator. With nil, only warnings and errors
	// are written, to standard error.
	Logger *slog.Logger

	// TracerProvider gets an OpenTelemetry span for each addition, each call and each run. With or without it, a ticket keeps the
	// trace of the context that adds it, and passes it on to its function's context, its requests, and the steps of its run.
	TracerProvider trace.TracerProvider

	// Retention is how long finished tickets and runs are kept before a nightly job prunes them. Their keys are kept for good,
	// so a late repeat still adds nothing. 0 means the database's own setting, which is 400 days until "comanda prune" changes it.
	Retention time.Duration

	// Lease is how long a process that hangs keeps its tickets from the others. Those of a dead process are freed without that
	// wait, and a running function renews its lease. It must be at least twice the longest [EffectOptions.Timeout], and the default
	// is 2 minutes.
	Lease time.Duration

	// StopWait is how long [Queue.Close] waits for running calls and requests before it cancels their contexts. The default is
	// 8 seconds, and 25 for an HTTP request that can't be repeated.
	StopWait time.Duration

	// OnAttempt is called after each call of a function and each request, before its outcome is on disk. Workers call it at the
	// same time, and wait for it.
	OnAttempt func(Attempt)

	// NoMigrate has [Open] refuse a database with an older schema, where it would otherwise upgrade it. An upgrade stops the
	// processes of the older release at once, so choose its moment with "comanda migrate". A new database is still created.
	NoMigrate bool

	// Machine is a fixed name for this machine, by which a SQLite file notices that it was copied to another. Set it where the
	// system's id changes, as in a container, and give the same name to comanda as --machine.
	Machine string

	// Adopt takes over a SQLite file from another machine, which must stay off, or a copy that was put in the file's place.
	// The file then counts as restored: see [Queue.CatchUp]. Set it for one start only.
	Adopt bool

	// Moved confirms that a SQLite file was only moved, as to another disk, and that the original has not run since. See
	// [ErrCopied]. Set it for one start only, or an older copy would send its tickets again. Adopt overrides it.
	Moved bool
}

func (c Config) withDefaults() Config {
	c.Zone = cmp.Or(c.Zone, "UTC")
	c.Lease = cmp.Or(c.Lease, 2*time.Minute)
	if c.Logger == nil {
		c.Logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	}
	c.Logger = translate.Logger(c.Logger.Handler())
	if c.TracerProvider == nil {
		c.TracerProvider = noop.NewTracerProvider()
	}
	return c
}

// Task is an *[Effect] or a *[Workflow], whatever its type arguments are. No other type implements it.
//
// Its name is the type of its tickets, and is unique in a database. It has up to 64 lower-case letters, digits, dots, - and _.
// The names of comanda's own shop are reserved, among them "refund", "inventory" and "release", so write "card.refund".
type Task interface {
	// register adds the task and those that it names, and returns its name.
	register(*registry) string
	// checkPayload returns why JSON does not decode into the task's payload or input.
	checkPayload(text string) error
	// payloadType is that of its payload or input.
	payloadType() reflect.Type
	// resultType is that of its result as a step, or nil if that is not known.
	resultType() reflect.Type
	isWorkflow() bool
}

// Periodic adds one ticket for each slot of a schedule, however many processes run. After downtime, only the latest missed
// slot is made up for.
type Periodic struct {
	// Name identifies the schedule across deploys, and is written like the name of a [Task].
	Name string
	// Cron has five fields, such as "0 3 * * *", or is "@every 10m".
	Cron string
	// Do gets the tickets. Its payload or input is [Slot], or struct{}.
	Do Task
	// SkipOverlap leaves a slot out while the previous ticket or run is unfinished.
	SkipOverlap bool
}

// Slot is the payload of a ticket that a [Periodic] has added.
type Slot struct {
	Name string    `json:"name"` // of the Periodic
	Time time.Time `json:"slot"` // for which the ticket was scheduled
}
