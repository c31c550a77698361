package recovery

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"comanda/handlers/internal/whole"
	"comanda/schema/trouble"
	"comanda/store"
)

// Found is a backup that lies on this box.
type Found struct {
	Path  string
	At    time.Time
	Bytes int64
}

// Name is the file's name without its folder.
func (f Found) Name() string { return filepath.Base(f.Path) }

// Folder is where it lies.
func (f Found) Folder() string { return filepath.Dir(f.Path) }

// Whole reports whether it needs the recovery key.
func (f Found) Whole() bool { return strings.HasSuffix(f.Path, whole.Suffix) }

var keptByRestore = regexp.MustCompile(`\.before-restore-\d+$`)

// backupsIn lists the backups in folders, newest first. The database at db is never among them, under any name.
func backupsIn(db string, folders ...string) (all []Found) {
	live, _ := os.Stat(db)
	for _, folder := range slices.Compact(slices.Sorted(slices.Values(folders))) {
		entries, _ := os.ReadDir(folder) // a stick may be gone
		for _, e := range entries {
			path := filepath.Join(folder, e.Name())
			st, err := e.Info()
			if err != nil || !st.Mode().IsRegular() || strings.HasPrefix(e.Name(), ".") || (live != nil && os.SameFile(st, live)) {
				continue
			}
			_, unlisted := os.Stat(path + store.ManifestSuffix)
			kept := keptByRestore.ReplaceAllString(path, "") == db
			if kept || unlisted == nil || strings.HasSuffix(path, whole.Suffix) || (strings.HasSuffix(path, ".db") && folder != filepath.Dir(db)) {
				all = append(all, Found{path, st.ModTime(), st.Size()})
			}
		}
	}
	slices.SortFunc(all, func(a, b Found) int { return cmp.Or(b.At.Compare(a.At), cmp.Compare(b.Path, a.Path)) })
	return all
}

// withChildren is a folder, and those directly in it.
func withChildren(folder string) []string {
	all := []string{folder}
	entries, _ := os.ReadDir(folder) // a stick may be gone
	for _, e := range entries {
		if e.IsDir() && !strings.HasPrefix(e.Name(), ".") && len(all) < 200 {
			all = append(all, filepath.Join(folder, e.Name()))
		}
	}
	return all
}

// Loss is a database that is gone, and whose shop had real effects or a till.
type Loss struct {
	File  string
	Trace string // the file that shows it
	Shop  string // its name in keys, if the trace tells
}

func (l *Loss) Error() string { return l.trouble().String() }

func (l *Loss) trouble() trouble.Trouble {
	return trouble.New(trouble.FileGone, "", "File", l.File, "Trace", l.Trace)
}

// FindLoss looks for the traces of a lost database beside it and in the folder of its backups, which may be "". It returns
// nil if the database exists, or if nothing but a practice file was there.
func FindLoss(ctx context.Context, db, backups string) *Loss {
	if _, err := os.Stat(db); store.IsURL(db) || !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	at, err := store.SwapAt(db)
	if wal, missing := os.Stat(at.File + "-wal"); err != nil || (missing == nil && wal.Size() > 0) {
		return nil // opening refuses both, and says more
	}
	if shop, marked := store.ShopOfBallast(at.File); marked {
		return &Loss{at.File, at.File + ".ballast", shop}
	}
	ours := regexp.MustCompile(`^` + regexp.QuoteMeta(strings.TrimSuffix(filepath.Base(at.File), ".db")) + `(_[a-z0-9-]*_\d{7}_|(\.db)?\.before-)`)
	for _, f := range backupsIn(at.File, filepath.Dir(at.File), backups) {
		if f.Whole() && f.Folder() == backups { // it can't be read, but a practice file has none there
			return &Loss{File: at.File, Trace: f.Path}
		}
		if !ours.MatchString(f.Name()) {
			continue
		}
		if g, _ := store.GlanceAt(ctx, f.Path); g.Matters { // one that can't be read shows nothing
			return &Loss{at.File, f.Path, g.Shop}
		}
	}
	return nil
}
