package whole

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"comanda/store"
)

// The faults of a stick. Earlier backups on it stay as they are.
var (
	ErrStickGone   = errors.New("the stick is not there: plug it in")
	ErrStickFull   = errors.New("the stick is full: delete something from it, or take a larger one")
	ErrStickLocked = errors.New("comanda may not write to the stick: mount it for comanda's user, or take another")
	ErrNoFolder    = errors.New("there is no such folder: give its whole path, such as /media/stick")
	// ErrFlawed says that a backup was written, and lacks something.
	ErrFlawed = errors.New("the backup was written, but it is not whole")
)

// stickFolder is made only when a stick is chosen. If it is missing later the stick is, and a new one would lie on the
// shop's own disk unnoticed.
const stickFolder = "comanda-backups"

// Choose writes a backup into a folder of its own under dir, and if that works, one each day from now on.
func (k *Keeper) Choose(ctx context.Context, dir, who string) error {
	if !k.writing.TryLock() {
		return ErrBusy
	}
	defer k.schedule.Ring()
	defer k.writing.Unlock()
	if st, err := os.Stat(dir); errors.Is(err, fs.ErrPermission) {
		return ErrStickLocked
	} else if err != nil || !st.IsDir() || !filepath.IsAbs(dir) {
		return ErrNoFolder
	}
	if dir = filepath.Clean(dir); filepath.Base(dir) != stickFolder {
		dir = filepath.Join(dir, stickFolder)
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return stickFault(dir, err)
	}
	subject := ofDaily
	if r, _ := k.record(ctx); r.Stick.Detail == dir { // write reports a file that can't be read
		subject = ofExtra
	}
	chose := placed(store.OperatorAct{Who: who, Code: stickChosen, Action: "chose", Subject: ofStick, Detail: dir}, k.db.Path(), dir)
	facts, err := k.write(ctx, dir, subject, who, func(tx *store.Tx) error { return tx.LogAct(chose) })
	if facts != nil {
		k.note(ctx, err)
	}
	return err
}

// WriteNow adds a backup to the stick. It takes the place of no daily one.
func (k *Keeper) WriteNow(ctx context.Context, who string) error {
	if !k.writing.TryLock() {
		return ErrBusy
	}
	defer k.writing.Unlock()
	r, err := k.record(ctx)
	if err != nil {
		return err
	} else if r.Stick.Detail == "" {
		return ErrNoFolder
	}
	_, err = k.write(ctx, r.Stick.Detail, ofExtra, who, nil)
	k.note(ctx, err)
	return err
}

// GiveUp ends the daily backups. Those on the stick stay.
func (k *Keeper) GiveUp(ctx context.Context, who string) error {
	none := store.OperatorAct{Who: who, Code: stickChosen, Action: "chose no", Subject: ofStick}
	err := k.db.Update(ctx, func(tx *store.Tx) error { return tx.LogAct(none) })
	if err == nil {
		k.note(ctx, nil)
	}
	return err
}

// write adds a backup to the series of a subject in dir, records it after first, which may be nil, and removes the oldest
// of that series. facts is nil if nothing was written.
func (k *Keeper) write(ctx context.Context, dir, subject, who string, first func(*store.Tx) error) (facts *Facts, err error) {
	k.since.Store(k.db.Now().UnixMilli())
	defer k.since.Store(0)
	s, err := k.series(ctx, dir, subject)
	if err != nil {
		return nil, err
	}
	c, public, err := k.take(ctx)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	path := filepath.Join(dir, fmt.Sprint(c.Name(), s.mark, s.rotation.Next(), Suffix))
	if err := c.Save(ctx, path, public, k.disk); err != nil {
		return nil, stickFault(dir, err)
	}
	line := placed(wrote(who, subject, path), k.db.Path(), dir)
	err = k.db.Update(context.WithoutCancel(ctx), func(tx *store.Tx) error {
		if first != nil {
			if err := first(tx); err != nil {
				return err
			}
		}
		return tx.LogAct(line)
	})
	if flaws := c.Flaws(); len(flaws) > 0 { // it takes the place of no sound one
		return &c.Facts, errors.Join(err, fmt.Errorf("%w: %s", ErrFlawed, strings.Join(flaws, "; ")))
	}
	for _, old := range s.rotation.Surplus(true) {
		err = errors.Join(err, os.Remove(filepath.Join(dir, old)))
	}
	return &c.Facts, err
}

// series is the backups of one file and one subject in a folder.
type series struct {
	mark     string // stands before the number
	rotation store.BackupRotation
}

// series tells this file's backups by its first recovery key, which no other file has, whatever its shop is called.
func (k *Keeper) series(ctx context.Context, dir, subject string) (s series, err error) {
	var keys []store.OperatorAct
	if err := k.db.View(ctx, func(tx *store.Tx) (err error) { keys, err = tx.ActsOf(ofKey, keyMade); return err }); err != nil {
		return s, err
	} else if len(keys) == 0 {
		return s, ErrKeyless
	}
	kind, _, _ := strings.Cut(subject, " ")
	s.mark = "_" + strings.ToLower(KeyName(keys[0].Detail)) + "-" + kind + "-"
	entries, err := os.ReadDir(dir)
	if err != nil {
		return s, stickFault(dir, err)
	}
	ours := regexp.MustCompile(regexp.QuoteMeta(s.mark) + `(\d{1,9})` + regexp.QuoteMeta(Suffix) + `$`)
	var files []string
	numbers := map[string]int{}
	for _, e := range entries {
		if m := ours.FindStringSubmatch(e.Name()); m != nil {
			numbers[e.Name()], _ = strconv.Atoi(m[1]) // nine digits always fit
			files = append(files, e.Name())
		}
	}
	slices.SortFunc(files, func(a, b string) int { return numbers[a] - numbers[b] })
	s.rotation.Keep = k.keep
	for _, file := range files {
		s.rotation.Reserve(numbers[file])
		s.rotation.Add(file, false) // only the recovery key could tell whether it is sound
	}
	return s, nil
}

func stickFault(dir string, err error) error {
	switch {
	case errors.Is(err, ErrNoRoom), errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fmt.Errorf("%w (%v)", ErrStickFull, err)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return fmt.Errorf("%w (%v)", ErrStickLocked, err)
	case !exists(dir), errors.Is(err, syscall.EIO), errors.Is(err, syscall.ENODEV):
		return fmt.Errorf("%w (%v)", ErrStickGone, err)
	}
	return err
}
