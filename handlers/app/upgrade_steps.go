package app

import (
	"context"

	"comanda/handlers/ops/changelog"
	"comanda/handlers/settings"
	"comanda/store"
)

// logUpgradeSteps tells the owner at the first start after an upgrade what the settings still need.
func (a *Appliance) logUpgradeSteps(ctx context.Context) {
	if len(a.standIn) > 0 || !store.WasUpgraded(a.db) {
		return
	}
	installation := changelog.Installation{Database: a.config.DB, Line: a.serverLine()}
	changelog.LogAfterUpgrade(ctx, a.log, a.db, installation, a.env.deployed(a.config.Remote))
}

// serverLine is this server's command line. A relay gets that of a server with its settings.
func (a *Appliance) serverLine() *settings.CommandLine {
	if a.server != nil && a.server.config.Line() != nil {
		return a.server.config.Line()
	}
	args := []string{"serve", "--db", a.config.DB}
	if file := a.config.Remote.File; file != "" {
		args = append(args, "--config", file)
	}
	return &settings.CommandLine{Args: args, Environ: a.env.commandEnviron(), TargetNames: a.env.Effects.Targets()}
}
