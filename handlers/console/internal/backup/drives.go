package backup

import (
	"cmp"
	"math"
	"net/http"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/ops/drives"
	"comanda/handlers/ops/recovery"
	"comanda/store/platform"
)

// mounter is that of an installed box.
var mounter drives.Client

// driveRow is a USB drive that is plugged in.
type driveRow struct {
	Name    string
	Facts   string // its size and its file system
	Path    string // where it will be mounted
	Refusal string // in place of its button
}

// pluggedInDrives is empty on a machine without a mounter, whose drives the system mounts.
func pluggedInDrives(v *page.Visit) []drives.Drive {
	all, _ := mounter.List(v.Request().Context())
	return all
}

func newDriveRow(v *page.Visit, drive drives.Drive) driveRow {
	row := driveRow{
		Name:  cmp.Or(drive.Label, v.Lang.Say("backups.drive.unnamed")),
		Facts: driveSize(v.Lang, drive.Bytes),
		Path:  mounter.Path(drive.ID),
	}
	if drive.FileSystem != "" {
		row.Facts += " · " + drive.FileSystem
	}
	if drive.Refusal != "" {
		row.Refusal = backupFault(v, drive.Refusal).Text
	}
	return row
}

// driveSize is in decimal units, as it is printed on a drive.
func driveSize(l *page.Language, bytes int64) string {
	if bytes < 1e9 {
		return l.Number(int64(math.Round(float64(bytes)/1e6))) + " MB"
	}
	return l.Number(int64(math.Round(float64(bytes)/1e9))) + " GB"
}

// newStickChoice offers each drive once: by its name if the mounter has it, and otherwise by its mount point.
func newStickChoice(v *page.Visit, plugged []drives.Drive, mountPoints []string) *stickChoice {
	choice := &stickChoice{Example: exampleFolder()}
	var desktopMounts []string
	for _, drive := range plugged {
		desktopMounts = append(desktopMounts, drive.DesktopMounts...)
		if drive.IsReadOnly {
			drive.Refusal = cmp.Or(drive.Refusal, drives.ReadOnly)
		}
		choice.Drives = append(choice.Drives, newDriveRow(v, drive))
	}
	for _, point := range mountPoints {
		if mounter.IDOf(point) == "" && !slices.Contains(desktopMounts, point) {
			choice.Disks = append(choice.Disks, point)
		}
	}
	choice.IsEmpty = len(choice.Drives)+len(choice.Disks) == 0
	return choice
}

// offerSticks adds the choice of drives to the card, which only an operator sees.
func (c *Pages) offerSticks(v *page.Visit, card *stickCard) {
	plugged := pluggedInDrives(v)
	card.Choice = newStickChoice(v, plugged, platform.RemovableDisks(c.Keeper.File()))
	chosenID := mounter.IDOf(card.Folder)
	for _, drive := range plugged {
		if chosenID != "" && drive.ID == chosenID && drive.Refusal == "" {
			card.Drive = new(newDriveRow(v, drive))
		}
	}
}

// drivesToSearch lists the drives that are plugged in, and on which none of the found backups lies.
func drivesToSearch(v *page.Visit, found []recovery.Found) (rows []driveRow) {
	for _, drive := range pluggedInDrives(v) {
		if drive.Refusal != "" || !hasBackupOn(drive.ID, found) {
			rows = append(rows, newDriveRow(v, drive))
		}
	}
	return rows
}

func hasBackupOn(driveID string, found []recovery.Found) bool {
	return slices.ContainsFunc(found, func(f recovery.Found) bool { return mounter.IDOf(f.Path) == driveID })
}

// searchDrive is POST /restore/act with a drive. Once that is mounted, the page finds its backups.
func (c *Pages) searchDrive(v *page.Visit, path string) error {
	ctx := v.Request().Context()
	id := mounter.IDOf(path)
	if id == "" {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	withoutDeadlines(v)
	if err := mounter.Mount(ctx, path); err != nil {
		return v.Tell("/restore", backupFault(v, err))
	}
	if !hasBackupOn(id, c.Recovery.Find(ctx)) {
		_ = mounter.Unmount(ctx, path) // or it stays mounted until it is pulled out
		return v.Tell("/restore", &page.Flash{Text: v.Lang.Say("backups.drive.no_backup"), Warn: true})
	}
	return v.Back("/restore")
}
