package recovery

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"comanda/handlers/ops/drives"
	"comanda/handlers/ops/whole"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/platform"
)

// Why a backup is not opened, beside the errors of package whole.
var (
	ErrBusy       = errors.New("another backup is being opened or restored")
	ErrGone       = errors.New("the backup is no longer there")
	ErrIncomplete = errors.New("the upload was broken off")
)

// keepFor is how long an opened backup waits for its owner. It lies on the disk unencrypted.
const keepFor = time.Hour

// Backup is one that the owner has chosen. It is sealed until it was opened with its key.
type Backup struct {
	ID   string
	Name string

	backup.Summary
	MadeAt   time.Time      // zero if the backup does not say
	Settings bool           // it has settings and secrets
	Zone     *time.Location // its shop's; nil if it names none

	LacksRows bool     // the shop's file had lost rows, or had rows that contradict others
	Unread    []string // the settings whose files it lacks

	Identity   backup.ShopFile
	OpenedWith string // see backup.Lineage.Had

	Compared   backup.Compared // with the database, when the backup was opened
	ComparedAt time.Time
	CompareErr error // the restore compares again, so this stops nothing

	path   string
	upload *backup.Scratch // nil for one that was found
	copy   *whole.Copy     // nil while it is sealed
}

// Sealed reports whether the backup still waits for its key.
func (b *Backup) Sealed() bool { return b.copy == nil }

func (b *Backup) remove() {
	if b.upload != nil {
		b.upload.Remove()
	}
	if b.copy != nil {
		b.copy.Close()
	}
}

// Find lists the backups in the backup folder, beside the database, on its own stick and on mounted ones, newest first. It leaves out
// the empty file that a restore has replaced on a new box, and remains that can't be read.
func (d *Desk) Find(ctx context.Context) []Found {
	c := d.settings()
	folders := append(withChildren(c.Backup.Dir), filepath.Dir(d.file))
	if hasManagedFile(c) {
		kept, _ := whole.ReadKept(c.Line().File.Path) // without it the mounted sticks are left

		// The page offers a drive that can't be mounted again, with the reason.
		_ = drives.Client{}.Mount(ctx, kept.Stick)
		folders = append(folders, kept.Stick)
	}
	for _, stick := range platform.RemovableDisks(filepath.Dir(d.file)) {
		folders = append(folders, withChildren(stick)...)
	}
	all := backupsIn(d.file, folders...)
	loss, _ := d.State()
	lineage := d.Lineage(ctx)
	for i, f := range all {
		all[i].Interim = f.isOfInterim(lineage)
		isOfFormer := slices.ContainsFunc(lineage.Former, func(file backup.ShopFile) bool { return file.Shop == f.Shop })
		areBothNamed := loss != nil && loss.Shop != "" && f.Shop != ""
		if areBothNamed && f.Shop != loss.Shop && !isOfFormer {
			all[i].Flaw = OfOther
		}
	}
	d.markNoTrade(ctx, all, lineage.Own)
	return slices.DeleteFunc(all, func(f Found) bool {
		if !keptByRestore.MatchString(f.Path) {
			return false
		}
		g, err := backup.SummaryAt(ctx, f.Path)
		return err != nil || (!g.Matters && g.Orders+g.Articles == 0)
	})
}

// Chosen returns the backup on the desk, or nil.
func (d *Desk) Chosen() *Backup {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.chosen
}

// Opening is one visitor's turn to choose and open a backup. It must be ended.
type Opening struct {
	desk   *Desk
	backup *Backup
}

// Begin returns ErrBusy during another visitor's turn.
func (d *Desk) Begin() (*Opening, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.busy || d.looking {
		return nil, ErrBusy
	}
	d.busy = true
	return &Opening{desk: d}, nil
}

// Upload writes a backup of about size bytes to the disk.
func (o *Opening) Upload(name string, size int64, r io.Reader) error {
	o.desk.choose(nil)
	s, err := backup.NewScratch(filepath.Dir(o.desk.file), 2*size, o.desk.Disk) // a restore makes a copy of its own
	if err != nil {
		return err
	}
	f, err := platform.CreatePrivate(s.File)
	if err == nil {
		_, err = io.Copy(f, r)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		s.Remove()
	}
	switch {
	case platform.IsErrno(err, syscall.ENOSPC):
		return fmt.Errorf("%w: %v", backup.ErrNoRoom, err)
	case err != nil && !errors.As(err, new(*os.PathError)):
		return fmt.Errorf("%w: %v", ErrIncomplete, err)
	case err == nil:
		o.take(&Backup{Name: name, path: s.File, upload: &s})
	}
	return err
}

// Pick chooses one of Find by its path, or the chosen one by its ID. After an Upload it does nothing.
func (o *Opening) Pick(ctx context.Context, which string) error {
	if o.backup != nil {
		return nil
	}
	if b := o.desk.Chosen(); b != nil && b.ID == which {
		o.backup = b
		return nil
	}
	if !slices.ContainsFunc(o.desk.Find(ctx), func(f Found) bool { return f.Path == which }) {
		return ErrGone
	}
	o.take(&Backup{Name: filepath.Base(which), path: which})
	return nil
}

func (o *Opening) take(b *Backup) {
	b.ID, o.backup = rand.Text(), b
	o.desk.choose(b)
}

// Open reads the chosen backup. After a fault of the key it stays on the desk, so that it need not be uploaded again.
func (o *Opening) Open(ctx context.Context, key string) error {
	if !o.backup.Sealed() {
		return nil
	}
	opened := *o.backup
	err := opened.open(ctx, key, o.desk)
	if errors.Is(err, whole.ErrNoKey) || errors.Is(err, whole.ErrWrongKey) {
		return err
	}
	d := o.desk
	d.mu.Lock()
	d.chosen = &opened
	d.mu.Unlock()
	if err != nil {
		d.choose(nil)
	}
	return err
}

// End lets the next visitor begin.
func (o *Opening) End() { o.desk.Release() }

const sqliteMagic = "SQLite format 3\x00"

func (b *Backup) open(ctx context.Context, key string, d *Desk) error {
	f, err := os.Open(b.path)
	if err != nil {
		return fmt.Errorf("%w: %v", ErrGone, err)
	}
	defer f.Close()
	head := make([]byte, len(sqliteMagic))
	n, _ := f.ReadAt(head, 0) // a short file is judged by what it has
	if n > 0 && strings.HasPrefix(sqliteMagic, string(head[:n])) {
		b.copy = whole.Plain(b.path)
	} else if b.copy, err = whole.Open(ctx, f, key, d.file, d.Disk); err != nil {
		return err
	} else if b.upload != nil {
		_ = f.Close() // Windows removes no open file
		b.upload.Remove()
	}
	b.MadeAt, b.Settings, b.Zone = b.copy.MadeAt, b.copy.HasSettings(), b.copy.Zone()
	b.LacksRows = len(b.copy.Findings) > 0
	b.Unread = b.copy.Unread
	b.Identity = backup.LineageAt(ctx, b.copy.Database()).Own
	b.OpenedWith = b.copy.OpenedWith
	switch b.Summary, err = backup.SummaryAt(ctx, b.copy.Database()); {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, backup.ErrNotOurs):
		return whole.ErrNoBackup
	case !backup.KnowsSchema(b.Schema):
		return whole.ErrNewer
	case err != nil:
		return fmt.Errorf("%w: %v", whole.ErrCutShort, err)
	}
	b.ComparedAt = d.Disk.WithDefaults().Now()
	request := backup.RestoreRequest{From: b.copy.Database(), To: d.file, OpenedWith: b.OpenedWith, Who: "comanda"}
	b.Compared, b.CompareErr = store.CompareBackup(ctx, request, d.Disk)
	return ctx.Err()
}
