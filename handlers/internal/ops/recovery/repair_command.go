package recovery

import (
	"cmp"
	"context"
	"path/filepath"

	"comanda/handlers/internal/ops/whole"
	"comanda/store"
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
func (c RepairCommand) Run(ctx context.Context, opt store.Options) (store.RepairReport, error) {
	kept := c.guards()
	request := store.RepairRequest{File: c.DB, Who: c.Who, Shop: kept.Shop, MadeAt: kept.MadeAt, HadOwner: kept.Owner}
	repaired, err := store.Repair(ctx, request, opt)
	if err != nil {
		return store.RepairReport{}, err
	}
	defer repaired.Remove()
	if !c.Install {
		return repaired.RepairReport, nil
	}
	if repaired.Whole { // its own guards are the newer ones
		err = repaired.Install(ctx, false, nil)
		return repaired.RepairReport, err
	}
	var epoch store.Epoch
	err = repaired.Install(ctx, false, func(tx *store.Tx) (err error) {
		if err := kept.apply(tx); err != nil {
			return err
		}
		epoch, err = tx.Epoch()
		return err
	})
	if err != nil {
		return repaired.RepairReport, err
	}
	_ = newRepairNote(epoch, repaired.RepairReport).save(ctx, repaired.File, opt) // Attention then lacks the list that the command prints
	return repaired.RepairReport, nil
}

// NewestBackup is the newest good backup of a shop in its folder of backups, on its stick or beside its file, or nil.
func (c RepairCommand) NewestBackup(shop string) *Found {
	kept, _ := whole.ReadKept(c.settingsFile()) // without it the other folders are left
	folders := append(withChildren(c.BackupDir), kept.Stick, filepath.Dir(c.file()))
	return NewestOf(store.ShopFile{Shop: shop}, backupsIn(c.file(), folders...))
}

func (c RepairCommand) settingsFile() string { return cmp.Or(c.SettingsFile, settingsBeside(c.DB)) }

func (c RepairCommand) file() string {
	db, _ := filepath.Abs(c.DB) // the repair reports a path that can't be used
	if real, err := store.RealPath(db); err == nil {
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
