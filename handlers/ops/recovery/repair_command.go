package recovery

import (
	"cmp"
	"context"
	"path/filepath"

	"comanda/handlers/ops/whole"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
	"comanda/store/repair"
)

// RepairCommand is a repair without a server.
type RepairCommand struct {
	DB           string
	SettingsFile string // "" without one
	BackupDir    string // "" without one
	Who          string
	Install      bool // otherwise it only reports
}

// Run gives a file that may have lost rows the guards that lie beside the settings, as the page's repair does. The next start
// would be too late for a relay that runs alone.
func (c RepairCommand) Run(ctx context.Context, opt db.Options) (repair.Report, error) {
	kept := c.guards()
	request := repair.Request{File: c.DB, Who: c.Who, Shop: kept.Shop, MadeAt: kept.MadeAt, HadOwner: kept.Owner}
	repaired, err := store.Repair(ctx, request, opt)
	if err != nil {
		return repair.Report{}, err
	}
	defer repaired.Remove()
	if !c.Install {
		return repaired.Report, nil
	}
	if repaired.Whole { // its own guards are the newer ones
		err = repaired.Install(ctx, false, nil)
		return repaired.Report, err
	}
	var epoch outbox.Epoch
	err = repaired.Install(ctx, false, func(tx *outbox.Tx) (err error) {
		if err := kept.apply(tx); err != nil {
			return err
		}
		epoch, err = tx.Epoch()
		return err
	})
	if err != nil {
		return repaired.Report, err
	}
	_ = newRepairNote(epoch, repaired.Report).save(ctx, repaired.File, opt) // Attention then lacks the list that the command prints
	return repaired.Report, nil
}

// NewestBackup is the newest good backup of a shop in its folder of backups, on its stick or beside its file, or nil.
func (c RepairCommand) NewestBackup(shop string) *Found {
	kept, _ := whole.ReadKept(c.settingsFile()) // without it the other folders are left
	folders := append(withChildren(c.BackupDir), kept.Stick, filepath.Dir(c.file()))
	return NewestOf(backup.ShopFile{Shop: shop}, backupsIn(c.file(), folders...))
}

func (c RepairCommand) settingsFile() string { return cmp.Or(c.SettingsFile, settingsBeside(c.DB)) }

func (c RepairCommand) file() string {
	db, _ := filepath.Abs(c.DB) // the repair reports a path that can't be used
	if real, err := platform.StoredPath(db); err == nil {
		return real
	}
	return db
}

// guards returns the zero value if none are known.
func (c RepairCommand) guards() Guards {
	kept := readGuardsAt(c.settingsFile()+guardsSuffix, c.file())
	if kept == nil {
		return Guards{}
	}
	return *kept
}
