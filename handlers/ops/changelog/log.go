package changelog

import (
	"context"
	"log/slog"
	"strings"

	"comanda/store"
	"comanda/store/diff"
)

// LogAfterUpgrade names the steps that apply to a database that Open has just upgraded. It is for an owner who has not run
// `comanda upgrade --check`, which no longer lists them afterwards. Call it before the new settings are stored.
func LogAfterUpgrade(ctx context.Context, log *slog.Logger, opened *store.DB, installation Installation, deployed diff.Options) {
	installation.Schema, _ = store.Migrated(opened)
	deployed.Runs = diff.DefaultRuns
	var err error
	if installation.Failures, err = diff.FailuresAfterUpgrade(ctx, opened.DB, deployed); err != nil {
		log.Warn("the expressions could not be tried on the newest runs: run `comanda diff`", "error", err)
	}

	var possible []string
	for _, step := range Steps(ctx, installation) {
		if !step.IsNeeded {
			possible = append(possible, step.Name)
			continue
		}
		log.Warn("the upgrade needs a step", "step", step.Name, "for", strings.Join(step.Subjects, "; "), "do", step.Do, "see", "comanda help "+step.Page)
	}
	if len(possible) > 0 {
		log.Warn("check whether these steps of the upgrade apply; `comanda help upgrading` and `comanda help reference-upgrades` have them",
			"steps", strings.Join(possible, ","))
	}
}
