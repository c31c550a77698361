package recovery

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"comanda/handlers/settings"
	"comanda/handlers/settings/cmdline"
	"comanda/handlers/shop/paidrefund"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Guards are the rules of a database that protect the money which its settings can move. The settings outlive the database,
// so a copy of these rules lies beside them, and a new database takes it over. It holds no secret.
type Guards struct {
	File   string `json:"database"`
	Shop   string `json:"shop"`            // its name in keys
	MadeAt int64  `json:"made_at"`         // tells it from a new database that was given that name
	Epoch  int64  `json:"epoch,omitempty"` // the number of its latest

	Lineage *backup.Lineage `json:"lineage,omitempty"` // so that it outlives a second loss

	Listener *Listener `json:"listener,omitempty"` // nil unless the settings are managed

	Way      string `json:"set_up"` // of the welcome page: such a shop takes no order without a signature or a token
	Currency string `json:"currency"`
	Till     bool   `json:"has_till,omitempty"` // see Managed

	Owner   bool `json:"has_owner"`   // a change of the gateway or of a limit asks for a password
	Cashier bool `json:"has_cashier"` // the box itself asks for a login
	// LocalLogin says that it asks for one by the owner's choice, or since a user or a token is limited.
	LocalLogin    bool `json:"requires_local_login,omitempty"`
	LoginOptional bool `json:"local_login_optional,omitempty"` // by the owner's choice
	HadSecret     bool `json:"had_secret,omitempty"`           // see login.LocalLogin

	RelayPaused bool     `json:"relay_paused"`
	Paused      []string `json:"paused_targets"` // by a person

	BookMode     string `json:"credit_mode"`
	CreditLimits bool   `json:"has_credit_limits"` // without them, the settings may refund every paid order
}

// Listener is where the console answers, so that a start can say there that its settings are damaged.
type Listener struct {
	Addr    string `json:"addr"`
	TLSCert string `json:"tls_cert,omitempty"`
	TLSKey  string `json:"tls_key_file,omitempty"`
}

// ofConsole reports whether the shop has a till, or was set up on the welcome page.
func (g Guards) ofConsole() bool { return g.Till || g.Way != "" }

const guardsSuffix = ".guards.json"

func guardsFile(c settings.ServeConfig) string { return settingsFile(c) + guardsSuffix }

// settingsFile is where the settings are, or would be.
func settingsFile(c settings.ServeConfig) string {
	if line := c.Line(); line != nil && line.File != nil {
		return line.File.Path
	}
	return settingsBeside(c.DB)
}

func settingsBeside(db string) string {
	path, _ := filepath.Abs(cmdline.BesideFile(db)) // the database was found by the same path
	return path
}

// readGuards returns nil if the guards of the database at db are not known.
func readGuards(c settings.ServeConfig, db string) *Guards { return readGuardsAt(guardsFile(c), db) }

func readGuardsAt(path, db string) *Guards {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil
	}
	var g Guards
	if err := json.Unmarshal(text, &g); err != nil {
		return nil
	}
	if g.File != db {
		return nil
	}
	return &g
}

// guardsOf reads the guards from the database itself.
func guardsOf(tx *outbox.Tx, database string) (Guards, error) {
	g := Guards{File: database}
	g.Lineage = new(backup.Lineage)
	var setUp shop.SetUp
	var users []login.Account
	var targets []outbox.Target
	var epoch outbox.Epoch
	var local login.LocalLogin
	err := tx.Together(db.Into(&g.Shop, tx.Shop), db.Into(&g.MadeAt, backup.In(tx).MadeAt), db.Into(g.Lineage, backup.In(tx).Lineage), db.Into(&g.Till, journal.In(tx).UsesTill),
		db.Into(&epoch, tx.Epoch),
		db.Into(&setUp, shop.In(tx).SetUp), db.Into(&users, login.In(tx).Accounts), db.Into(&local, login.In(tx).LocalLogin),
		db.Into(&g.RelayPaused, tx.Paused), db.Into(&targets, tx.Targets), db.Into(&g.BookMode, shop.In(tx).BookMode), db.Into(&g.CreditLimits, shop.In(tx).HasCreditLimits))
	g.Way, g.Currency = setUp.Way, setUp.Currency
	g.Epoch = epoch.Number
	g.Cashier = local.HasCashier
	g.LocalLogin = local.HasLimited || local.Choice == login.LocalLoginRequired
	g.LoginOptional, g.HadSecret = local.Choice == login.LocalLoginOptional, local.HadSecret
	g.Owner = slices.ContainsFunc(users, isOwner)
	for _, t := range targets {
		if t.Paused != nil && *t.Paused == "operator" {
			g.Paused = append(g.Paused, t.Name)
		}
	}
	return g, err
}

func isOwner(user login.Account) bool { return user.Role == login.RoleOperate }

func hasGateway(c settings.ServeConfig) bool { return len(settings.Gateways(c.Remote.Targets)) > 0 }

// GuardsAnew are the guards with which the shop would begin anew. If those of the lost database are not known, its gateway
// waits for the owner.
func (d *Desk) GuardsAnew() Guards {
	c := d.settings()
	if kept := readGuards(c, d.file); kept != nil {
		return kept.forNewShop(c)
	}
	if hasGateway(c) {
		return Guards{Paused: []string{outbox.LedgerRefund}}
	}
	return Guards{}
}

// forNewShop are the guards for a database that has no credit limits.
func (g Guards) forNewShop(c settings.ServeConfig) Guards {
	if g.needsLimits(c) {
		g.Paused = append(slices.Clone(g.Paused), outbox.LedgerRefund)
	}
	return g
}

// needsLimits reports whether the loss of the credit limits would have every paid order refunded.
func (g Guards) needsLimits(c settings.ServeConfig) bool {
	c.Webhooks.Closed = g.Way != "" && c.Webhooks.Unsigned()
	refundsWithoutLimit := slices.ContainsFunc(c.PaidRefunds(), func(r paidrefund.Rule) bool { return r.Real && r.Unknown == "refund" })
	return g.CreditLimits && refundsWithoutLimit
}

// Pauses reports whether anything waits until the owner resumes it.
func (g Guards) Pauses() bool { return g.RelayPaused || len(g.Paused) > 0 }

const byGuards = "start"

// apply gives a database those of the guards that it lacks. A repeat changes nothing.
func (g Guards) apply(tx *outbox.Tx) error {
	setUp, err := shop.In(tx).SetUp()
	if err != nil {
		return err
	}
	failures := []error{g.keepClosed(tx)}
	if g.Way != "" && setUp.Way == "" {
		failures = append(failures, shop.In(tx).BeginSetUp(g.Way, g.Currency, byGuards))
	}
	if g.RelayPaused {
		failures = append(failures, tx.Pause(true, byGuards))
	}
	for _, name := range g.Paused {
		failures = append(failures, tx.PauseTarget(name, byGuards, ""))
	}
	if g.BookMode == shop.ModeAccount {
		failures = append(failures, shop.In(tx).SetBookMode(g.BookMode, byGuards))
	}
	return errors.Join(failures...)
}
