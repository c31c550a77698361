package backup

import (
	"context"
	"fmt"
	"strings"

	"comanda/store/db"
	"comanda/store/platform"
)

const (
	beforeSchema = ".before-schema-"
	// UpgradeWithoutRoom is the advice when the file's own disk has no room for that backup.
	UpgradeWithoutRoom = "Or run `comanda backup` to another disk, and then `comanda upgrade --no-backup`"
)

// BeforeUpgradeName is the path of the backup that is made before an upgrade to a schema.
func BeforeUpgradeName(path string, to int) string { return fmt.Sprint(path, beforeSchema, to) }

// BeforeUpgrade is the usual Options.BeforeUpgrade. It keeps one backup, that of the latest upgrade. A damaged file
// is saved as it is, since only the upgraded one can be examined and mended.
func BeforeUpgrade(ctx context.Context, path string, from, to int, opt db.Options) error {
	name := BeforeUpgradeName(path, to)
	if m, err := readManifest(name); err == nil && sizeOf(name) == m.Bytes && (m.Schema < from || (m.Verified && sameState(ctx, name, path))) {
		return nil // an interrupted upgrade goes on
	}
	opt.Report("making a backup before the upgrade: " + name)
	m, err := backUp(ctx, path, Manifest{File: name}, opt, true)
	if err != nil {
		return fmt.Errorf("the file was not upgraded, since its backup failed: %w. %s", err, UpgradeWithoutRoom)
	}
	if !m.Verified {
		opt.Report("the backup is not verified: " + strings.Join(m.Findings, "; "))
		return nil
	}
	for _, old := range platform.PathsWithPrefix(path + beforeSchema) {
		if _, err := readManifest(old); err == nil && old != name {
			_ = removeBackup(old) // it only takes room
		}
	}
	return nil
}

// sameState reports whether a file has not changed since its backup.
func sameState(ctx context.Context, backup, path string) bool {
	then, unread := describeFile(ctx, backup)
	now, err := describeFile(ctx, path)
	return unread == nil && err == nil && then.Schema == now.Schema && then.Seq == now.Seq && then.Shop == now.Shop && then.Orders == now.Orders
}

// NoBackup is the Options.BeforeUpgrade for a file that is a copy itself.
func NoBackup(context.Context, string, int, int, db.Options) error { return nil }
