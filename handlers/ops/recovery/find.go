package recovery

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"comanda/handlers/ops/whole"
	"comanda/store/backup"
)

// Found is a backup that lies on this box.
type Found struct {
	Path  string
	Bytes int64

	MadeAt time.Time // by its name or its manifest, since copying a file changes its date; otherwise that date
	Shop   string    // its name in keys, if its name or its manifest tells
	Flaw   Flaw

	Interim bool // it is of a shop that was begun anew on this box

	isLabelled bool // its name or its manifest tells Shop, also if that is ""
}

// Flaw is a reason not to propose a backup, as far as that shows without opening it.
type Flaw string

// The flaws.
const (
	NoFlaw     Flaw = ""
	Incomplete Flaw = "incomplete" // the shop's file or its settings lacked something when it was made
	CutShort   Flaw = "cut"
	SetAside   Flaw = "set_aside" // it is a replaced file, which nothing has checked
	OfOther    Flaw = "other_shop"
	NoTrade    Flaw = "no_trade" // and another backup may have some
)

// foundAt describes a backup by its name, its length and its manifest.
func foundAt(path string, st os.FileInfo) Found {
	f := Found{Path: path, Bytes: st.Size()}
	var label whole.Label
	if f.Whole() {
		label = whole.LabelOf(path, f.Bytes)
	} else {
		m := whole.Plain(path).Manifest // zero without a manifest
		label = whole.Label{Shop: m.Shop, MadeAt: m.MadeAt, IsFlawed: len(m.Findings) > 0, IsCut: f.Bytes < m.Bytes}
	}
	f.Shop = label.Shop
	f.MadeAt = label.MadeAt
	f.isLabelled = !label.MadeAt.IsZero()
	if !f.isLabelled {
		f.MadeAt = st.ModTime()
	}
	switch {
	case keptByRestore.MatchString(path):
		f.Flaw = SetAside
	case label.IsCut:
		f.Flaw = CutShort
	case label.IsFlawed:
		f.Flaw = Incomplete
	}
	return f
}

// NewestGood is the first of a list without a flaw, or nil.
func NewestGood(all []Found) *Found {
	for _, f := range all {
		if f.Flaw == NoFlaw {
			return &f
		}
	}
	return nil
}

// NewestOf is NewestGood among the backups that may be of one file. Only such a backup tells what that file has lost.
func NewestOf(own backup.ShopFile, all []Found) *Found {
	return NewestGood(slices.DeleteFunc(slices.Clone(all), func(f Found) bool {
		hasOtherName := f.Shop != "" && own.Shop != "" && f.Shop != own.Shop
		return hasOtherName || f.Interim != own.Interim
	}))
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
			if path == db {
				continue
			}
			st, err := os.Lstat(path) // on Windows a folder's own entry may be stale, and lack the file's id
			if err != nil || !st.Mode().IsRegular() || strings.HasPrefix(e.Name(), ".") || (live != nil && os.SameFile(st, live)) {
				continue
			}
			_, unlisted := os.Stat(path + backup.ManifestSuffix)
			kept := keptByRestore.ReplaceAllString(path, "") == db
			if kept || unlisted == nil || strings.HasSuffix(path, whole.Suffix) || (strings.HasSuffix(path, ".db") && folder != filepath.Dir(db)) {
				all = append(all, foundAt(path, st))
			}
		}
	}
	slices.SortFunc(all, func(a, b Found) int { return cmp.Or(b.MadeAt.Compare(a.MadeAt), cmp.Compare(b.Path, a.Path)) })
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
