package recovery

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/schema/health"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/platform"
)

// Kind is what has happened to a database.
type Kind string

// The kinds. Settings that are not managed know only Gone.
const (
	Gone     Kind = "lost"
	OnlyWAL  Kind = "only_wal"
	Empty    Kind = "emptied"
	Cut      Kind = "cut"
	Spoilt   Kind = "spoilt"
	DiskFull Kind = "disk_full"
	ReadOnly Kind = "read_only"
)

// Loss is a shop's database that a server can't use.
type Loss struct {
	Kind  Kind
	File  string
	Trace string // of one that is Gone: the file that shows that it was there
	Shop  string // its name in keys, if a trace tells
}

// OfDisk reports whether the file is whole, and only its disk takes no write. Such a file is never replaced.
func (l *Loss) OfDisk() bool { return l != nil && (l.Kind == DiskFull || l.Kind == ReadOnly) }

func (l *Loss) Error() string { return l.trouble().String() }

func (l *Loss) trouble() health.Problem {
	switch l.Kind {
	case OnlyWAL:
		return health.New(health.FileOnlyWAL, "", "File", l.File)
	case Empty:
		return health.New(health.FileEmpty, "", "File", l.File)
	case Cut:
		return health.New(health.FileCut, "", "File", l.File)
	case Spoilt:
		return health.New(health.FileSpoilt, "", "File", l.File)
	case DiskFull:
		return health.New(health.FileOnFullDisk, "", "File", l.File)
	case ReadOnly:
		return health.New(health.FileReadOnly, "", "File", l.File)
	}
	return health.New(health.FileGone, "", "File", l.File, "Trace", l.Trace)
}

// Managed reports whether the shop is run from the console, so that its owner may have no terminal. Either its settings
// begin with managed = true, or it has none and its guards tell of a till or of the welcome page.
func Managed(c settings.ServeConfig) bool {
	if !lacksSettings(c) {
		return hasManagedFile(c)
	}
	at, err := backup.SwapAt(c.DB)
	if err != nil {
		return false // opening it says why
	}
	kept := readGuards(c, at.File)
	return kept != nil && kept.ofConsole()
}

// MayBeManaged reports whether Managed is true, or may become so while the server runs.
func MayBeManaged(c settings.ServeConfig) bool { return hasManagedFile(c) || lacksSettings(c) }

func hasManagedFile(c settings.ServeConfig) bool {
	line := c.Line()
	return line != nil && line.File != nil && config.Managed(line.File.Text)
}

// lacksSettings reports whether a server on SQLite has no settings file, and no target from flags or variables in its
// place. The console writes that file only when it saves a setting, and a till needs none.
func lacksSettings(c settings.ServeConfig) bool {
	line := c.Line()
	if line == nil || db.IsURL(c.DB) {
		return false
	}
	return line.File == nil && len(c.Remote.Targets) == 0
}

// FindLoss looks for the traces of a database that is Gone, beside it and in the folder of its backups, which may be "". It
// returns nil if the database exists, or if nothing but a practice file was there.
func FindLoss(ctx context.Context, database, backups string) *Loss {
	if db.IsURL(database) {
		return nil
	}
	at, err := backup.SwapAt(database) // first, since it puts back a file that a killed restore has set aside
	if err != nil {
		return nil // opening says why
	}
	if _, err := os.Stat(database); !errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if at.KeptWAL != "" { // opening refuses that too
		return nil
	}
	trace, shop := traceOfShop(ctx, at.File, backups)
	if trace == "" {
		return nil
	}
	return &Loss{Kind: Gone, File: at.File, Trace: trace, Shop: shop}
}

// traceOfShop returns a file which shows that the database had real effects or a till, or "".
func traceOfShop(ctx context.Context, database, backups string) (trace, shop string) {
	if shop, marked := db.ShopOfBallast(database); marked {
		return database + ballastSuffix, shop
	}
	ours := regexp.MustCompile(`^` + regexp.QuoteMeta(strings.TrimSuffix(filepath.Base(database), ".db")) + `(_[a-z0-9-]*_\d{7}_|(\.db)?\.before-)`)
	for _, f := range backupsIn(database, filepath.Dir(database), backups) {
		if f.Whole() && f.Folder() == backups { // it can't be read, but a practice file has none there
			return f.Path, ""
		}
		if !ours.MatchString(f.Name()) {
			continue
		}
		if g, _ := backup.SummaryAt(ctx, f.Path); g.Matters { // one that can't be read shows nothing
			return f.Path, g.Shop
		}
	}
	return "", ""
}

const ballastSuffix = ".ballast"

// traceOfManaged is traceOfShop for managed settings. It also counts their guards, and the lock file of a crash, beside
// which a new file would call itself damaged.
func traceOfManaged(ctx context.Context, c settings.ServeConfig, db string) (trace, shop string) {
	trace, shop = traceOfShop(ctx, db, c.Backup.Dir)
	if trace != "" {
		return trace, shop
	}
	if kept := readGuards(c, db); kept != nil {
		return guardsFile(c), kept.Shop
	}
	return lockOfCrash(db), ""
}

// lockOfCrash returns the lock file that a killed relay has left beside the database, or "".
func lockOfCrash(db string) string {
	entries, _ := os.ReadDir(filepath.Dir(db)) // opening says why not
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), filepath.Base(db)+".relay-") {
			return filepath.Join(filepath.Dir(db), e.Name())
		}
	}
	return ""
}

// findHarm is the loss of the closed database of managed settings, or nil. Without a trace of a shop, a file that is
// missing or empty is a new one, and one without a header is another program's.
func findHarm(ctx context.Context, c settings.ServeConfig, database string, found db.Condition) *Loss {
	if found == db.FileSound || found == db.FileNotOurs {
		return nil
	}
	loss := &Loss{File: database}
	loss.Trace, loss.Shop = traceOfManaged(ctx, c, database)
	_, err := os.Lstat(database + ballastSuffix)
	wasUsed := err == nil || loss.Trace != ""
	switch {
	case found == db.FileMissing && loss.Trace != "" && !c.Remote.BeginsAnew():
		loss.Kind = Gone
	case found == db.FileOnlyWAL:
		loss.Kind = OnlyWAL
	case found == db.FileEmpty && wasUsed:
		loss.Kind = Empty
	case found == db.FileCut:
		loss.Kind = Cut
	case found == db.FileSpoilt, found == db.FileUnrecognised && wasUsed:
		loss.Kind = Spoilt
	default:
		return nil
	}
	return loss
}

// probeBytes is more than a start writes.
const probeBytes = 1 << 20

// DiskRefuses tries a write beside the file at path. It returns DiskFull, ReadOnly, or "" for any other result.
func DiskRefuses(path string) Kind {
	f, err := os.CreateTemp(filepath.Dir(path), ".comanda-probe-")
	if err == nil {
		_, err = f.Write(make([]byte, probeBytes))
		err = errors.Join(err, f.Close(), platform.Remove(f.Name()))
	}
	switch {
	case platform.IsErrno(err, syscall.EROFS):
		return ReadOnly
	case platform.IsErrno(err, syscall.ENOSPC), platform.IsErrno(err, syscall.EDQUOT):
		return DiskFull
	}
	return ""
}
