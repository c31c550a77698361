package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"comanda/handlers/settings"
	"comanda/store/db"
)

// demoCmd, proveCmd and drillCmd read no environment variable but the language's: their processes must not meet the
// settings of a real shop.
type demoCmd struct {
	Addr      string `env:"-" default:"127.0.0.1:0" placeholder:"HOST:PORT" help:"The address to listen on. It must be a loopback address, and the port 0 means a free one."`
	LogFormat string `env:"-" enum:"text,json" default:"text" placeholder:"FORMAT" help:"How to log: text or json."`
	LogLevel  string `env:"-" enum:"debug,info,warn,error" default:"info" placeholder:"LEVEL" help:"What to log: debug, info, warn or error. Without this flag and --log-format, the demo logs only errors."`
	langFlag
}

func (c *demoCmd) Run(s *session, line *kong.Context) error {
	if err := checkLoopback(c.Addr, "the demo"); err != nil {
		return err
	}
	log := settings.LogConfig{Format: c.LogFormat, Level: c.LogLevel}
	if !anyFlagGiven(line, "log-format", "log-level") {
		log.Level = "error" // log lines would bury the address
	}
	return callUntilStopped(s, s.program.Demo, DemoConfig{Log: log, Lang: c.Lang, Addr: c.Addr})
}

type proveCmd struct {
	Names   []string `arg:"" optional:"" name:"proof" help:"A, B, C, D, relays, world, sources, money, workflow, kills, power or disk. Without a name, the first five run."`
	All     bool     `env:"-" help:"Run every proof there is."`
	As      []string `env:"-" placeholder:"GATEWAY" help:"With the proof world: test the presets of these gateways. Separate them by commas, or give all."`
	Verbose bool     `env:"-" help:"Show every step and every check."`
	SQL     bool     `name:"sql" env:"-" help:"Show every step, with the query of every check. A check that fails always shows its query."`
	JSON    bool     `name:"json" env:"-" help:"Print one JSON document."`
	Dir     string   `env:"-" placeholder:"DIR" help:"The directory for temporary files. Without this flag it is the system's."`
	Keep    string   `env:"-" placeholder:"DIR" help:"Keep the closed files of the proofs in this directory."`

	DB          string `name:"db" env:"-" placeholder:"URL" help:"Prove on this PostgreSQL, in schemas that are dropped afterwards. Only the proofs' own sessions are ended."`
	OwnPostgres bool   `env:"-" help:"Prove on a throw-away PostgreSQL, which is killed too. Its programs must be installed."`
	langFlag
}

func (c *proveCmd) Run(s *session) error {
	names, err := checkProofs(c.Names, c.All)
	if err == nil {
		err = cmp.Or(c.checkAs(names), c.checkPostgres())
	}
	if err != nil {
		return err
	}
	dir, err := settings.Absolute(c.Dir)
	if err != nil {
		return err
	}
	keep, err := settings.Absolute(c.Keep)
	if err != nil {
		return err
	}
	return call(s, s.program.Prove, ProveConfig{Names: names, As: c.As, All: c.All, Verbose: c.Verbose, SQL: c.SQL, JSON: c.JSON, Dir: dir, Keep: keep, Lang: c.Lang, DB: c.DB, OwnPostgres: c.OwnPostgres})
}

func (c *proveCmd) checkPostgres() error {
	switch {
	case c.DB != "" && !db.IsURL(c.DB):
		return settings.Usage(errors.New("--db of prove takes postgres://USER@HOST:5432/DATABASE: leave it out to prove on temporary files, or try a file with `comanda drill`"))
	case c.DB != "" && c.OwnPostgres:
		return settings.Usage(errors.New("prove takes --db or --own-postgres, not both"))
	case c.Keep != "" && (c.DB != "" || c.OwnPostgres):
		return settings.Usage(errors.New("--keep keeps files, and proofs on PostgreSQL have none: leave it out"))
	}
	return nil
}

var proofs = []string{"A", "B", "C", "D", "relays", "world", "sources", "money", "workflow", "kills", "power", "disk"}

// checkProofs returns the named proofs as they are spelled, each once, in the order of their naming.
func checkProofs(names []string, all bool) ([]string, error) {
	if all && len(names) > 0 {
		return nil, settings.Usage(fmt.Errorf("prove takes names or --all, not both: --all runs every proof there is"))
	}
	var known []string
	for _, name := range names {
		i := slices.IndexFunc(proofs, func(p string) bool { return strings.EqualFold(p, name) })
		if i < 0 {
			return nil, settings.Usage(fmt.Errorf("there is no proof %q: the proofs are %s", name, strings.Join(proofs, ", ")))
		}
		if !slices.Contains(known, proofs[i]) {
			known = append(known, proofs[i])
		}
	}
	return known, nil
}

var standIns = []string{"stripe", "square", "mercadopago", "paypal", "adyen", "shopify", "woocommerce"}

// checkAs checks the --as of prove.
func (c *proveCmd) checkAs(proofs []string) error {
	for _, name := range c.As {
		if name != "all" && !slices.Contains(standIns, name) {
			return settings.Usage(fmt.Errorf("--as %q is no gateway that the world knows: take all, or some of %s", name, strings.Join(standIns, ", ")))
		}
		if !slices.Contains(proofs, "world") {
			return settings.Usage(fmt.Errorf("--as belongs to one proof: write comanda prove world --as %s", name))
		}
	}
	return nil
}

type drillCmd struct {
	DB   string        `name:"db" env:"-" default:"comanda.db" placeholder:"FILE" help:"The database to copy. It is read once and not changed."`
	Time time.Duration `env:"-" default:"1m" placeholder:"DURATION" help:"How long to kill and to cut the power, 2s to 24h."`
	Dir  string        `env:"-" placeholder:"DIR" help:"The directory for the temporary copy. Without this flag it is that of the database."`
	JSON bool          `name:"json" env:"-" help:"Print one JSON document."`
}

func (c *drillCmd) Run(s *session) error {
	if c.Time < 2*time.Second || c.Time > 24*time.Hour {
		return settings.Usage(fmt.Errorf("--time %s is not between 2s and 24h", c.Time))
	}
	if err := settings.NeedsFile(c.DB, "drill", "run `comanda doctor`, and rehearse a restore with pg_dump and pg_restore"); err != nil {
		return err
	}
	db, err := settings.Absolute(c.DB)
	if err != nil {
		return err
	}
	dir, err := settings.Absolute(c.Dir)
	if err != nil {
		return err
	}
	return call(s, s.program.Drill, DrillConfig{DB: db, Time: c.Time, Dir: dir, JSON: c.JSON})
}
