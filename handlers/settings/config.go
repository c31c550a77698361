package settings

import (
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/handlers/settings/config"
	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/source"
	"comanda/store/outbox"
)

// ServeConfig are the checked settings of `comanda serve`.
type ServeConfig struct {
	DB       string
	AppDB    string   // the application's own SQLite file, or ""
	Addr     string   // host:port; beyond loopback an account exists, or Insecure or ByCode
	ByCode   bool     // the one-time code stands in for an account: see access.Setup
	Hosts    []string // names in lower case, and addresses, that the server answers to beside its own
	TLS      TLSConfig
	Schedule string // a cron spec that robfig/cron's ParseStandard takes
	Batch    int    // 1 to 10,000
	Lease    time.Duration
	Workers  int           // 1 to 256
	StopWait time.Duration // for a send that is under way; 0 means 8 s, and 25 s for one that can't be repeated
	NoRelay  bool
	Insecure bool
	// RequireLogin asks for a login or a token at this machine too.
	RequireLogin bool
	// LoginOptional says that require-login was given as false, which keeps localhost open beside a secret.
	LoginOptional bool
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
	Start             *Start    // nil where no command line gave the settings
	// Sources are those of comanda.toml: checked, with their presets merged, the files that they name absolute.
	Sources  []source.Config
	Classify classify.Config // of comanda.toml; the zero value is the built-in rules
	Offsite  config.Offsite  // of comanda.toml; the zero value is no bucket
	// TicketSources are the sources with tickets. They are no shops, so Sources lacks them.
	TicketSources []source.Config
	// Warnings are faults of comanda.toml that don't stop a start.
	Warnings []string
}

// RelayConfig are the checked settings of `comanda relay`.
type RelayConfig struct {
	DB       string
	AppDB    string
	Schedule string
	Batch    int
	Lease    time.Duration
	Workers  int
	StopWait time.Duration
	Remote   RemoteConfig
	Home     HomeConfig
	Log      LogConfig
}

// BackupConfig are the settings of a server's backups.
type BackupConfig struct {
	Dir   string        `placeholder:"DIR" help:"Make unencrypted backups in this directory. It is best on another disk."`
	Every time.Duration `default:"24h" placeholder:"DURATION" help:"The time between backups in --backup-dir, at least 1s. With 0, only the console's button makes one."`
	Keep  int           `default:"7" placeholder:"N" help:"How many backups to keep, at least 1. On a stick it is the number of days, and of backups that you asked for."`
}

func (c BackupConfig) checked() (_ BackupConfig, err error) {
	switch {
	case c.Every != 0 && c.Every < time.Second:
		return c, Usage(fmt.Errorf("--backup-every must be 0 or at least 1s, not %s", c.Every))
	case c.Keep < 1:
		return c, Usage(fmt.Errorf("--backup-keep must be at least 1, not %d", c.Keep))
	case c.Dir == "" && c.Every != 0 && c.Every != 24*time.Hour:
		return c, Usage(errors.New("--backup-every needs --backup-dir: no backup would be made"))
	}
	c.Dir, err = Absolute(c.Dir)
	return c, err
}

// HomeConfig says which machine this is. Adopt has no twin: left in the settings, it would adopt every copy.
type HomeConfig struct {
	Machine string `placeholder:"NAME" help:"A fixed name for this machine. Give one where the system's id changes, as in a container."`
	Adopt   bool   `env:"-" help:"Take over a database from another machine, which must stay off, or an older copy that was put in its place. It then counts as restored."`
}

// Setting is one setting that a process was started with, as it may be shown.
type Setting struct {
	Name   string // "--batch"
	Value  string // an address is shortened, since it may hold a secret
	Origin string // "default", "--batch" or "COMANDA_BATCH"
}

// Start is how a running server was started, and will be the next time. The zero value is `comanda serve --db DB`.
type Start struct{ Line *CommandLine }

// CommandLine is a command line of serve, with what it is read against.
type CommandLine struct {
	Args        []string     // without the program's name
	Environ     []string     // KEY=value
	TargetNames []string     // of the effects in code
	File        *config.File // comanda.toml as the start has read it, or nil
	// Edit changes the file's settings before Read checks them, or opens a file that they name. It may be nil.
	Edit func(*config.File)
	// Again reads the same command line anew, with the files as they stand now. It may be nil.
	Again func(context.Context) (ServeConfig, error)
	// Try sends a target one read-only request. It may be nil.
	Try func(context.Context, TargetConfig) (string, error)
	// TrySource reads a source's list, and keeps nothing of it. It may be nil.
	TrySource func(context.Context, source.Config) error
}

// StandardTargets are the targets of the effects that come with comanda.
func StandardTargets() []string {
	return []string{outbox.LedgerRefund, outbox.LedgerInventory, outbox.LedgerRelease}
}
