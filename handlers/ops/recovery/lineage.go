package recovery

import (
	"context"
	"path/filepath"
	"slices"

	"comanda/handlers/ops/whole"
	"comanda/store/backup"
)

// Lineage is that of the box's file. That of a lost one is put together from its guards, its remains or its backups.
func (d *Desk) Lineage(ctx context.Context) backup.Lineage {
	loss, _ := d.State()
	if loss == nil {
		return backup.LineageAt(ctx, d.file)
	}
	c := d.settings()
	var l backup.Lineage
	if kept := readGuards(c, d.file); kept != nil {
		l = kept.lineage()
	} else {
		l = loss.lineage(ctx, c.Backup.Dir)
	}
	if hasManagedFile(c) { // a command may have made a key that the guards lack
		kept, _ := whole.ReadKept(c.Line().File.Path) // one that can't be read adds none
		if kept.Key != "" {
			l.Own.Keys = slices.Concat(l.Own.Keys, kept.Former, []string{kept.Key})
		}
	}
	return l
}

// lineage has only the marks if an earlier release wrote the guards.
func (g Guards) lineage() backup.Lineage {
	if g.Lineage != nil {
		return *g.Lineage
	}
	return backup.Lineage{Own: backup.ShopFile{Shop: g.Shop, MadeAt: g.MadeAt}}
}

// lineage is read from the remains, or else from the newest plain backup that has the name of the trace. backups may be "".
func (l *Loss) lineage(ctx context.Context, backups string) backup.Lineage {
	if remains := backup.LineageAt(ctx, l.File); remains.Own.MadeAt != 0 && remains.Own.Shop != "" {
		return remains
	}
	for _, f := range backupsIn(l.File, filepath.Dir(l.File), backups) {
		if f.Whole() || l.Shop == "" || (f.Shop != "" && f.Shop != l.Shop) {
			continue
		}
		if ofBackup := backup.LineageAt(ctx, f.Path); ofBackup.Own.Shop == l.Shop {
			return ofBackup
		}
	}
	return backup.Lineage{Own: backup.ShopFile{Shop: l.Shop}}
}

// hasUnknownFile reports whether the kept lineage has a file that the database's own lacks.
func hasUnknownFile(kept, own backup.Lineage) bool {
	return slices.ContainsFunc(append(slices.Clone(kept.Former), kept.Own), func(f backup.ShopFile) bool {
		return !f.Is(own.Own) && !slices.ContainsFunc(own.Former, f.Is)
	})
}

// isOfInterim tells by its label whether a backup is of a shop that was begun anew, since a whole one can't be read without its
// key. It decides only how a list shows the backup. If an older file has the same name in keys, the date tells them apart.
func (f Found) isOfInterim(l backup.Lineage) bool {
	files := append(slices.Clone(l.Former), l.Own)
	return slices.ContainsFunc(files, func(file backup.ShopFile) bool {
		if !file.Interim {
			return false
		}
		if f.Name() == file.KeptAs {
			return true
		}
		sharesName := slices.ContainsFunc(files, func(other backup.ShopFile) bool { return !other.Interim && other.Shop == file.Shop })
		return f.Shop == file.Shop && (!sharesName || f.MadeAt.UnixMilli() >= file.MadeAt)
	})
}

// mostInterimAhead keeps an interim shop's many backups from pushing the older shop's off a page.
const mostInterimAhead = 8

// OlderShopFirst is a list of Find for a person to choose from. Beside the backups of an interim shop, the newest good other one
// comes first. With interimIsLost it comes second, after that shop's newest.
func OlderShopFirst(all []Found, interimIsLost bool) []Found {
	var interim, others []Found
	for _, f := range all {
		if f.Interim {
			interim = append(interim, f)
		} else {
			others = append(others, f)
		}
	}
	if len(interim) == 0 {
		return all
	}
	newest := slices.IndexFunc(others, func(f Found) bool { return f.Flaw == NoFlaw })
	if newest < 0 {
		return all
	}
	top := []Found{others[newest], interim[0]}
	if interimIsLost {
		slices.Reverse(top)
	}
	ahead := min(len(interim), mostInterimAhead)
	return slices.Concat(top, interim[1:ahead], others[:newest], others[newest+1:], interim[ahead:])
}
