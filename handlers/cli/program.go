package cli

import (
	"context"
	"errors"
	"io"
	"time"

	"comanda/handlers/classify"
	"comanda/handlers/graph"
	"comanda/handlers/source"
	"comanda/store"
)

// Program comes from main: the streams, the environment, and the functions that commands call.
type Program struct {
	Stdin          io.Reader // where a password is read from; nil has none
	Stdout, Stderr io.Writer
	Environ        []string // KEY=value, looked up by the flags' twins; an empty value is no value
	Terminal       bool     // Stdout is a terminal: values are shown with bidi marks made visible
	Version        Version
	Graph          func(RemoteConfig) graph.Graph
	TargetNames    []string          // in the order in which they are listed
	LedgerTypes    map[string]string // the ledger's effect type for each ticket type

	// Preview is the request by which a ticket would go to a target, with the token hidden. It is not sent.
	Preview func(context.Context, TargetConfig, store.Outgoing) ([]byte, error)
	// Try sends a target one read-only request, and says what that shows. The error says what is wrong.
	Try func(context.Context, TargetConfig) (string, error)

	Serve func(context.Context, ServeConfig) error
	Relay func(context.Context, RelayConfig) error
	Demo  func(context.Context, DemoConfig) error
	Prove func(context.Context, ProveConfig) error
	Drill func(context.Context, DrillConfig) error
	World func(context.Context, WorldConfig) error
}

// Version is the output of `comanda version`.
type Version struct {
	Version string `json:"version"`
	Commit  string `json:"commit"` // or "unknown"
	Go      string `json:"go"`
	SQLite  string `json:"sqlite"`
}

// ServeConfig are the checked settings of `comanda serve`.
type ServeConfig struct {
	DB       string
	Addr     string   // host:port; beyond loopback an account exists, or Insecure
	Hosts    []string // names in lower case, and addresses, that the server answers to beside its own
	TLS      TLSConfig
	Schedule string // a cron spec that robfig/cron's ParseStandard takes
	Batch    int    // 1 to 10,000
	Lease    time.Duration
	Workers  int // 1 to 256
	NoRelay  bool
	Insecure bool
	// RequireLogin asks for a login or a token at this machine too.
	RequireLogin bool
	// AdminPasswordFile holds the password of the account admin; "" has none.
	AdminPasswordFile string
	Zone              *time.Location // the shop's, for eyes; nil is the machine's
	Remote            RemoteConfig
	Credit            CreditConfig
	Backup            BackupConfig
	Home              HomeConfig
	Webhooks          WebhookConfig
	Log               LogConfig
	Settings          []Setting // as they were given, for the console
	Start             *Start    // nil in a demo or a proof
	// Sources are those of comanda.toml: checked, with their presets merged, the files that they name absolute.
	Sources  []source.Config
	Classify classify.Config // of comanda.toml; the zero value is the built-in rules
	// Warnings are faults of comanda.toml that don't stop a start.
	Warnings []string
}

// RelayConfig are the checked settings of `comanda relay`.
type RelayConfig struct {
	DB       string
	Schedule string
	Batch    int
	Lease    time.Duration
	Workers  int
	Remote   RemoteConfig
	Home     HomeConfig
	Log      LogConfig
}

// LogConfig says how the program logs.
type LogConfig struct {
	Format string // "text" or "json"
	Level  string // "debug", "info", "warn" or "error"
}

// DemoConfig are the settings of `comanda demo`.
type DemoConfig struct {
	Log  LogConfig
	Lang string // "en" or "es"
}

// ProveConfig says which proofs to run.
type ProveConfig struct {
	Names []string // "A", "B", "C", "D", "relays", each once; none means the usual five
	All   bool     // every proof there is
	As    []string // gateways for the proof world, or "all"
	JSON  bool
	Dir   string // where the temporary files go; "" is the system's directory
	Keep  string // where closed files are kept; "" keeps none
	Lang  string // "en" or "es"; JSON is English in both

	DB          string // the URL of a PostgreSQL to prove on, or ""
	OwnPostgres bool   // prove on a throw-away one
}

// DrillConfig says what to try out and for how long.
type DrillConfig struct {
	DB   string // absolute
	Time time.Duration
	Dir  string // where the copy lies; "" is beside the file
	JSON bool
}

// Usage marks err as wrong usage or a wrong setting: the exit code is 2. Usage(nil) is nil.
func Usage(err error) error {
	if err == nil {
		return nil
	}
	return &UsageError{err}
}

// UsageError is the error that Usage returns.
type UsageError struct{ Err error }

func (e *UsageError) Error() string { return e.Err.Error() }
func (e *UsageError) Unwrap() error { return e.Err }

func isUsage(err error) bool {
	var u *UsageError
	return errors.As(err, &u)
}
