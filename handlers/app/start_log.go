package app

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"comanda/handlers/access"
	"comanda/handlers/shop/uses"
	"comanda/store/outbox"
)

// logStart says where the console is, which settings were read, and what runs.
func (a *Appliance) logStart(ctx context.Context) {
	s := a.server
	if s == nil {
		a.log.Info("relaying", append([]any{"db", a.db.Path(), "holder", a.node.Holder.ID}, a.whatRuns(ctx)...)...)
		return
	}
	code, codeErr := s.handlers.Gate().Code(ctx)
	console := strings.TrimSuffix(a.browserURL(), "/")
	s.config.LogListening(a.log, s.endpoints, append([]any{"console", console + "/", "db", a.db.Path()}, a.whatRuns(ctx)...)...)
	if codeErr == nil {
		a.logAtAnyLevel(ctx, "to set up comanda, open this box's address in a browser and type the code", "code", code)
		return
	}
	if !errors.Is(codeErr, access.ErrNoCode) && !errors.Is(codeErr, access.ErrCodeUsed) {
		a.log.Warn("other machines stay out until `comanda passwd` has made a user", "cause", codeErr)
	}
	if len(a.standIn) > 0 {
		return
	}
	link, _ := s.handlers.Gate().FirstUserLink(ctx) // the watchdog reports a database that can't be read
	if link == "" {
		return
	}
	s.firstUserLink = console + link
	a.logAtAnyLevel(ctx, "localhost needs a login, and there is no user: open this link once, or run `comanda passwd`; "+
		"`comanda token add NAME --role operate` makes a token for a program", "link", s.firstUserLink, "expires_in", access.FirstUserLife.String())
}

// logAtAnyLevel writes a line that the log's level does not hide. It is for the way in of the first user, which pages send their
// reader to look for. A handler checks the level only in Enabled.
func (a *Appliance) logAtAnyLevel(ctx context.Context, message string, args ...any) {
	line := slog.NewRecord(a.env.Now(), slog.LevelInfo, message, 0)
	line.Add(args...)
	_ = a.log.Handler().Handle(ctx, line) // as in slog itself, a log that can't be written stops nothing
}

// whatRuns returns the attributes for the settings, the effects and the workflows. A shop also learns which targets are simulated.
func (a *Appliance) whatRuns(ctx context.Context) []any {
	var workflows, ownEffects []string
	for _, w := range a.queue.Tasks.Workflows {
		workflows = append(workflows, w.Name)
	}
	for name := range a.effects {
		if outbox.IsOwnEffect(name) && !slices.Contains(workflows, name) {
			ownEffects = append(ownEffects, name)
		}
	}
	listed := func(names []string) string {
		return cmp.Or(strings.Join(slices.Sorted(slices.Values(names)), ","), "none")
	}
	attrs := []any{"settings", cmp.Or(a.config.Remote.File, "none"), "effects", listed(ownEffects), "workflows", listed(workflows)}
	if !a.hasShop(ctx) {
		return attrs
	}
	modes := a.modes()
	var targets []any
	for _, name := range slices.Sorted(maps.Keys(modes)) {
		targets = append(targets, name, modes[name])
	}
	return append(attrs, slog.Group("targets", targets...))
}

// hasShop reports whether the settings or the database have a shop. A database that can't be read leaves it to the settings.
func (a *Appliance) hasShop(ctx context.Context) bool {
	takesRealOrders := a.server != nil && !a.server.config.IsLesson()
	if takesRealOrders || a.config.Remote.HasShop() {
		return true
	}
	var used uses.Set
	_ = a.db.View(ctx, func(tx *outbox.Tx) (err error) {
		used, err = uses.Read(tx, a.effects.LedgerTypes())
		return err
	})
	return used.Counter || used.WebShop
}
