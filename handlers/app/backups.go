package app

import (
	"context"
	"path/filepath"

	"comanda/effects"
	"comanda/store/backup"
)

// removeLeftovers removes the unencrypted copies and the unused secrets that a killed process has left.
func (a *Appliance) removeLeftovers() {
	if folder := a.db.Folder(); folder != "" {
		backup.RemoveAbandoned(folder)
	}
	if a.server == nil {
		return
	}
	line := a.server.config.Line()
	if line == nil {
		return
	}
	if line.File != nil {
		backup.RemoveAbandoned(filepath.Dir(line.File.Path))
	}
	if editor := a.server.config.Editor(a.db, effects.CheckAddress, a.env.tryAlert); editor != nil {
		editor.RemoveUnsaved()
	}
}

// recallBackups has the database and the settings agree on the recovery key and the stick. A held database is a stand-in,
// or a backup whose restore nobody has confirmed, so its key must let nobody in.
func (a *Appliance) recallBackups(ctx context.Context) {
	if a.server == nil || a.server.keeper == nil || a.db.Held() || len(a.standIn) > 0 {
		return
	}
	if err := a.server.keeper.Recall(ctx); err != nil {
		a.log.Warn("the recovery key and the stick are not kept both in the file and beside the settings", "error", err)
	}
}
