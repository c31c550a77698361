package cli

import (
	"context"
	"io"
	"net"
	"time"

	"comanda/handlers/acts/contract"
	"comanda/handlers/acts/graph"
	"comanda/handlers/ops/build"
	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/handlers/shop/source"
	"comanda/store/db"
	"comanda/store/diff"
	"comanda/store/outbox"
)

// Program comes from package app: the streams, the environment, and the functions that commands call.
type Program struct {
	Stdin          io.Reader // where a password is read from; nil has none
	Stdout, Stderr io.Writer
	Environ        []string // KEY=value, looked up by the flags' twins; an empty value is no value
	Terminal       bool     // Stdout is a terminal: invisible characters are spelled out
	OwnsProcess    bool     // no other program runs in this process, so a command may tune its memory
	Version        build.Version
	Graph          func(settings.RemoteConfig) graph.Graph
	TargetNames    []string          // in the order in which they are listed
	LedgerTypes    map[string]string // the ledger's effect type for each ticket type

	// Disk is how every command opens its database, and has the clocks. A command adds options of its own.
	Disk db.Options
	// Dial makes the connections to a running server; nil means the system's.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Machine names this machine where --machine does not; "" means the system's id.
	Machine string

	// CheckWorkflows checks the workflows and periodic tickets of the settings against the program's effects. It may be nil.
	CheckWorkflows func(settings.RemoteConfig) []config.Problem
	// CheckAddress refuses the addresses that a start refuses. It may be nil.
	CheckAddress settings.AddressCheck

	// Deployed describes the workflows and the payloads' checks that the program would have with some settings.
	Deployed func(settings.RemoteConfig) diff.Options

	// Preview is the request by which a ticket would go to a target, with the token hidden. It is not sent.
	Preview func(context.Context, settings.TargetConfig, outbox.Outgoing) ([]byte, error)
	// Try sends a target one read-only request, and says what that shows. The error says what is wrong.
	Try func(context.Context, settings.TargetConfig) (string, error)
	// Connect returns the client with which `targets check` sends an effect's requests. It makes no connection yet.
	Connect func(settings.TargetConfig) (contract.Client, error)
	// CheckFunctions asks the application for its functions.
	CheckFunctions func(context.Context, []settings.TargetConfig) []contract.FunctionCheck
	// TrySource reads a source's list, and keeps nothing of it. It may be nil.
	TrySource func(context.Context, source.Config) error

	Serve func(context.Context, settings.ServeConfig) error
	Relay func(context.Context, settings.RelayConfig) error
	Dev   func(context.Context, DevConfig) error
	Demo  func(context.Context, DemoConfig) error
	Prove func(context.Context, ProveConfig) error
	Drill func(context.Context, DrillConfig) error
	World func(context.Context, WorldConfig) error

	TryWorkflow func(context.Context, TryConfig) error
}

// DemoConfig are the settings of `comanda demo`.
type DemoConfig struct {
	Log  settings.LogConfig
	Lang string // "en" or "es"
	Addr string // HOST:PORT on loopback; "" is a free port
}

// ProveConfig says which proofs to run.
type ProveConfig struct {
	Names []string // "A", "B", "C", "D", "relays", each once; none means the usual five
	All   bool     // every proof there is
	As    []string // gateways for the proof world, or "all"
	SQL   bool     // print the query of every check
	JSON  bool
	Dir   string // where the temporary files go; "" is the system's directory
	Keep  string // where closed files are kept; "" keeps none
	Lang  string // "en" or "es"; JSON is English in both

	DB          string // the URL of a PostgreSQL to prove on, or ""
	OwnPostgres bool   // prove on a throw-away one

	Verbose bool // print every step
}

// DrillConfig says what to try out and for how long.
type DrillConfig struct {
	DB   string // absolute
	Time time.Duration
	Dir  string // where the copy lies; "" is beside the file
	JSON bool
}

// WorldConfig are the settings of `comanda world`.
type WorldConfig struct {
	Addr   string
	DB     string
	KeyTTL time.Duration
	Faults []string
	TLS    string // "" or "expired"
	As     WorldAs
}

// WorldAs is the real gateway that the world stands in for; the zero value is none. The world checks name and address.
type WorldAs struct {
	Name          string
	OwnKeyTTL     bool // --key-ttl was not given
	TokenTTL      time.Duration
	SettleAfter   time.Duration
	WebhookURL    string
	WebhookSecret string
	Currency      string
	PaidBy        string
}
