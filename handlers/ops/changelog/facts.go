package changelog

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/handlers/settings/tomldoc"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
)

// facts are what can be seen of an installation.
type facts struct {
	Installation
	usage  store.Usage
	server settings.ServeConfig // as far as it could be read
	unread []string             // why a part of the settings or of the database could not be read

	file      *config.File   // its valid parts
	written   map[string]any // that file as it is, with the keys that this release refuses
	variables map[string]any // by their flags' names

	targets   []target
	workflows []workflow.Definition
}

func gather(ctx context.Context, installation Installation) *facts {
	f := &facts{Installation: installation}
	f.readSettings()
	var err error
	if f.usage, err = store.ReadUsage(ctx, f.Database, f.Schema); err != nil {
		f.unread = append(f.unread, err.Error())
	}
	f.targets = f.gatherTargets()
	f.workflows = f.gatherWorkflows()
	return f
}

func (f *facts) readSettings() {
	var err error
	f.server, f.file, err = f.Line.ReadOffline()
	if problems, ok := errors.AsType[*config.Problems](err); ok {
		for _, p := range problems.List {
			f.unread = append(f.unread, p.Says)
		}
	} else if err != nil {
		f.unread = append(f.unread, err.Error())
	}
	if f.file == nil {
		f.file = &config.File{}
	}

	// These two fail only where ReadOffline has.
	given, _ := f.Line.Given()
	f.variables = given.Values
	_ = toml.Unmarshal(tomldoc.Tidy(f.file.Text), &f.written)
}

// gatherWorkflows takes those of the settings, and from the database the others, such as a Go program's.
func (f *facts) gatherWorkflows() (all []workflow.Definition) {
	for _, w := range f.file.Workflows {
		all = append(all, w.Definition)
	}
	for _, stored := range f.usage.Workflows {
		if !slices.ContainsFunc(all, func(d workflow.Definition) bool { return d.Name == stored.Name }) {
			all = append(all, stored)
		}
	}
	return all
}

// tables returns the tables of a top-level key as they are written, be it one or a list.
func (f *facts) tables(key string) (all []map[string]any) {
	list, isList := f.written[key].([]any)
	if !isList {
		list = []any{f.written[key]}
	}
	for _, item := range list {
		if table, isTable := item.(map[string]any); isTable {
			all = append(all, table)
		}
	}
	return all
}

func (f *facts) onPostgres() bool   { return db.IsURL(f.Database) }
func (f *facts) onSQLite() bool     { return !f.onPostgres() }
func (f *facts) hasWorkflows() bool { return len(f.workflows) > 0 }
func (f *facts) hasAppDB() bool     { return f.usage.HasAppDB || f.server.AppDB != "" }
func (f *facts) hasGateway() bool   { return slices.ContainsFunc(f.targets, target.isGateway) }
func (f *facts) hasSource() bool    { return len(f.usage.Sources)+len(f.file.Sources) > 0 }
func (f *facts) hasShop() bool      { return f.usage.HasOrder || f.usage.HasTill || f.hasSource() }

func (f *facts) hasGoProgram() bool {
	return slices.ContainsFunc(f.targets, func(t target) bool { return t.isInGo })
}

func (f *facts) loginCause() login.LoginCause {
	given := f.server.LocalLogin()
	// server lacks the targets whose secrets this command can't read, and those that only a server's flags give.
	given.HasSecret = given.HasSecret || f.hasSource() || slices.ContainsFunc(f.targets, target.holdsSecret)
	local := f.usage.Login
	local.HadSecret = local.HadSecret || f.server.AdminPasswordFile != ""
	return local.Cause(given)
}

// mayCloseLocalhost reports whether a secret would close it that only a server's flags or a Go program hold.
func (f *facts) mayCloseLocalhost() bool {
	given := f.server.LocalLogin()
	given.HasSecret = true
	return f.usage.Login.Cause(given) == login.BySettings
}

func (f *facts) needsLogin() bool { return f.loginCause() != "" }

// closesLocalhost reports whether localhost needs a login that no flag, choice, cashier or limited login has asked for.
func (f *facts) closesLocalhost() bool {
	cause := f.loginCause()
	return cause == login.BySettings || cause == login.ByDatabase
}

func (f *facts) lacksStopWait() bool {
	return f.file.Settings["stop-wait"].Value == nil && f.variables["stop-wait"] == nil
}

func (f *facts) verifiesCAWithoutRoot() bool {
	return strings.Contains(f.Database, "sslmode=verify-ca") && !strings.Contains(f.Database, "sslrootcert=")
}

// refundsWouldWait reports whether a real shop has no gateway, so that its refunds were simulated.
func (f *facts) refundsWouldWait() bool {
	hasWarehouseOrCentre := slices.ContainsFunc(f.targets, func(t target) bool {
		return t.name == outbox.LedgerInventory || t.name == outbox.LedgerRelease || t.name == outbox.Centre
	})
	isRealShop := f.hasSource() || len(f.file.Rules) > 0 || hasWarehouseOrCentre
	return isRealShop && !f.hasGateway()
}

// refundsByLocalCredit reports whether the credit book can cause a real refund of an order at /webhooks/orders.
func (f *facts) refundsByLocalCredit() bool {
	return f.hasGateway() && f.server.Credit.URL == "" && !f.server.Webhooks.NoOrders
}

func (f *facts) hasUnsignedRefunds() bool {
	inTable := slices.ContainsFunc(f.tables("webhook"), func(table map[string]any) bool { return table["unsigned-refunds"] != nil })
	return inTable || f.written["webhook-unsigned-refunds"] != nil
}

func (f *facts) unsignedSources() (names []string) {
	for _, s := range slices.Concat(f.file.Sources, f.file.TicketSources) {
		if s.Signature == "none" {
			names = append(names, s.Name)
		}
	}
	return names
}

func (f *facts) failingExpressions() (all []string) {
	for _, failure := range f.Failures {
		all = append(all, failure.Workflow+": "+failure.String())
	}
	return all
}
