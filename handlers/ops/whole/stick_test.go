package whole

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// stickShop is an open shop with managed settings, a recovery key, a clock that tests set, and a stick of some size.
type stickShop struct {
	*box
	*Keeper
	now    time.Time
	stick  string
	folder string
	size   int64  // of the stick; 0 if it can't be told
	onRoom func() // runs when the stick is asked for its room
}

func newStickShop(t *testing.T) *stickShop {
	s := &stickShop{box: newBox(t, "centro", "comanda.toml", "managed = true\nzone = 'UTC'\n"), now: monday.Add(8 * time.Hour), stick: t.TempDir(), onRoom: func() {}}
	s.folder = filepath.Join(s.stick, stickFolder)
	s.start()
	return s
}

// start opens the database as a server does, after closing it.
func (s *stickShop) start() {
	s.stop()
	database := must(store.Open(s.t.Context(), s.box.db, db.Options{Readers: 1, Synchronous: "OFF", Now: func() time.Time { return s.now }}))
	s.t.Cleanup(func() { database.Close() })
	s.Keeper = NewKeeper(database, s.box.line(), 2, db.Options{Space: s.space})
	check(s.Recall(s.t.Context()))
}

func (s *stickShop) stop() {
	if s.Keeper != nil {
		s.Keeper.db.Close()
	}
}

func (s *stickShop) space(dir string) (db.Space, error) {
	if dir != s.folder {
		return db.Space{}, nil
	}
	s.onRoom()
	free := s.size
	for _, name := range s.files() {
		free -= must(os.Stat(filepath.Join(dir, name))).Size()
	}
	return db.Space{Total: uint64(s.size), Free: uint64(max(free, 0))}, nil
}

func (s *stickShop) withStick() *stickShop {
	check(s.SetKey(s.t.Context(), publicKey, "test"))
	check(s.Choose(s.t.Context(), s.stick, "test"))
	return s
}

func (s *stickShop) files() (names []string) {
	entries, _ := os.ReadDir(s.folder)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

func (s *stickShop) newest() string { return s.note.Load().File }

// trade changes the shop after some time, and gives the schedule its turn.
func (s *stickShop) trade(after time.Duration) {
	s.now = s.now.Add(after)
	check(s.Keeper.db.Update(s.t.Context(), func(tx *outbox.Tx) error { return tx.Log("test", "traded", "", "") }))
	s.turn(s.t.Context(), wake.Own)
}

func (s *stickShop) opens(path, key string) {
	s.t.Helper()
	c, err := Open(s.t.Context(), bytes.NewReader(must(os.ReadFile(path))), key, filepath.Join(s.t.TempDir(), "new.db"), db.Options{})
	if err != nil {
		s.t.Fatalf("%s: %v", path, err)
	}
	c.Close()
}

func (s *stickShop) fails(want error) {
	s.t.Helper()
	if got := s.Failure(); !errors.Is(got, want) {
		s.t.Fatalf("the failure is %v, want %v; the stick has %q", got, want, s.files())
	}
}

func (s *stickShop) wantFiles(n int) {
	s.t.Helper()
	if len(s.files()) != n {
		s.t.Fatalf("the stick has %q, want %d files", s.files(), n)
	}
}

func TestStick(t *testing.T) {
	testrun.Slow(t, "makes many backups")
	s, ctx := newStickShop(t), t.Context()
	if err := s.Choose(ctx, s.stick, "test"); !errors.Is(err, ErrKeyless) {
		t.Errorf("without a key: %v", err)
	}
	check(s.SetKey(ctx, publicKey, "test"))
	for _, dir := range []string{"", ".", s.stick + "/missing"} {
		if err := s.Choose(ctx, dir, "test"); !errors.Is(err, ErrNoFolder) {
			t.Errorf("%q: %v", dir, err)
		}
	}
	s.size = 1000
	if err := s.Choose(ctx, s.stick, "test"); !errors.Is(err, ErrStickFull) || must(s.record(ctx)).Stick.ID != 0 {
		t.Errorf("a full stick is chosen: %v", err)
	}
	s.size = 0
	check(s.Choose(ctx, s.stick, "test"))
	s.trade(10 * time.Minute)
	s.wantFiles(1)
	s.trade(5 * time.Minute)
	for range 3 {
		check(s.WriteNow(ctx, "test"))
	}
	s.wantFiles(4)

	for range 2 {
		check(s.Download(ctx, "test", false, func(string, int64) io.Writer { return io.Discard }))
	}
	s.now = s.now.Add(30 * day)
	s.start()
	s.turn(ctx, wake.Start)
	s.wantFiles(4) // the backups' own lines are no trade

	s.trade(0)
	for _, jump := range []time.Duration{365 * day, -2 * 365 * day} {
		before := s.newest()
		s.trade(jump)
		if s.newest() == before || !exists(before) {
			t.Errorf("after a jump of %v the stick has %q", jump, s.files())
		}
	}

	nextSecret, nextKey, _ := NewKey()
	check(s.SetKey(ctx, nextKey, "test"))
	s.turn(ctx, wake.Rung)
	s.opens(s.newest(), nextSecret)
	check(filepath.WalkDir(s.folder, func(path string, e fs.DirEntry, err error) error {
		if path != s.folder && !bytes.HasPrefix(must(os.ReadFile(path)), []byte(Magic)) {
			t.Errorf("%s is not encrypted", path)
		}
		return err
	}))
	check(s.GiveUp(ctx, "test"))
	before := s.newest()
	s.trade(day)
	if s.newest() != before {
		t.Error("a stick that was given up is written")
	}
}

func TestAPulledStick(t *testing.T) {
	testrun.Slow(t, "makes many backups")
	s := newStickShop(t).withStick()
	first, pulled := s.newest(), s.folder+"-pulled"
	asked := 0
	s.onRoom = func() { // the second question is the last thing before the write
		asked++
		if asked == 2 {
			check(os.Rename(s.folder, pulled))
		}
	}
	s.trade(MostLost)
	s.fails(ErrStickGone)
	s.start()
	s.fails(ErrStickGone)
	if said := s.Problems()[0].In("es"); !strings.HasSuffix(said, "conéctela") {
		t.Errorf("in Spanish: %s", said)
	}
	s.turn(t.Context(), wake.Start)
	if exists(s.folder) {
		t.Fatal("the folder was made anew, on the shop's own disk")
	}

	// A power cut has left half a backup in its scratch folder, and another under its name.
	check(os.Rename(pulled, s.folder))
	half := must(os.ReadFile(first))[:16<<10]
	check(os.Mkdir(filepath.Join(s.folder, ".comanda-partial-1"), 0o700))
	check(os.WriteFile(filepath.Join(s.folder, ".comanda-partial-1", "copy"), half, 0o600))
	check(os.WriteFile(strings.Replace(first, "-auto-480", "-auto-490", 1), half, 0o600))
	s.wantFiles(3)
	s.turn(t.Context(), wake.Due)
	s.fails(nil)
	s.wantFiles(2)
	s.opens(first, secretKey)
	s.opens(s.newest(), secretKey)

	check(os.Rename(s.folder, pulled)) // while the box is off
	s.start()
	s.turn(t.Context(), wake.Start)
	s.fails(ErrStickGone)
}

func TestAFullStick(t *testing.T) {
	testrun.Slow(t, "makes many backups")
	s := newStickShop(t).withStick()
	one := must(os.Stat(s.newest())).Size()
	const slack = 1 << 20
	s.trade(10 * time.Hour)
	yesterday := s.newest()
	s.size = 3*one + one/2 + slack
	for range 5 {
		s.trade(3 * time.Hour)
		s.fails(nil)
		s.wantFiles(3)
		if s.now.Day() == monday.Day() {
			yesterday = s.newest()
		}
	}
	s.opens(yesterday, secretKey)

	check(os.Remove(filepath.Join(s.folder, s.files()[0])))
	before := s.files()
	s.size = 2*one + slack/2
	s.trade(MostLost)
	s.fails(ErrStickFull)
	if !slices.Equal(s.files(), before) {
		t.Errorf("backups were removed in vain: %q", s.files())
	}

	check(os.Truncate(s.newest(), one/4096*4096))
	good := filepath.Join(s.folder, before[0])
	s.size = 2*one + one/2 + slack
	s.trade(MostLost)
	s.fails(nil)
	s.wantFiles(2)
	s.opens(good, secretKey)
}

func TestForeignAndFormerFiles(t *testing.T) {
	testrun.Slow(t, "makes many backups")
	s := newStickShop(t).withStick()
	backup, mark := must(os.ReadFile(s.newest())), strings.ToLower(KeyName(publicKey))
	check(os.Remove(s.newest()))
	former := func(mark, kind string, n int) string {
		return fmt.Sprintf("comanda-centro_%s_%s-%s-%d%s", s.now.AddDate(0, 0, n-10).Format(timeInName), mark, kind, n, Suffix)
	}
	foreign := []string{"photo.jpg", "monday.tar.age", former("other1", "daily", 1), "Copy of " + former(mark, "daily", 1), former(mark, "daily", 1) + ".bak"}
	ours := []string{former(mark, "daily", 8), former(mark, "daily", 9), former(mark, "extra", 1), former(mark, "extra", 2)}
	for _, name := range slices.Concat(foreign, ours) {
		check(os.WriteFile(filepath.Join(s.folder, name), backup, 0o600))
	}
	s.trade(MostLost)
	s.wantFiles(len(foreign) + len(ours) + 1)
	for range hoursKept {
		s.trade(day)
	}
	check(s.WriteNow(t.Context(), "test"))
	for i, stays := range []bool{false, false, false, true} {
		if slices.Contains(s.files(), ours[i]) != stays {
			t.Errorf("%s: the stick has %q", ours[i], s.files())
		}
	}
	const slack = 1 << 20 // that a write leaves free
	s.size = int64(len(s.files()))*int64(len(backup)) + slack
	s.trade(day)
	s.fails(nil)
	for _, name := range foreign {
		if !slices.Contains(s.files(), name) {
			t.Errorf("%s was removed", name)
		}
	}
}

func TestTheKeyAndTheStickOutliveTheDatabase(t *testing.T) {
	testrun.Slow(t, "makes many backups")
	s, ctx := newStickShop(t).withStick(), t.Context()
	lostShops := s.newest()
	older := must(os.ReadFile(lostShops))
	s.now = s.now.Add(-time.Minute) // so the newer key looks older
	nextSecret, nextKey, _ := NewKey()
	check(s.SetKey(ctx, nextKey, "test"))
	want := Kept{Key: nextKey, KeyAt: s.now, Former: []string{publicKey}, Stick: s.folder, StickAt: s.now.Add(time.Minute)}
	agree := func(when string) {
		t.Helper()
		s.now = s.now.Add(time.Hour)
		s.start()
		r := must(s.record(ctx))
		if kept := must(ReadKept(s.path("comanda.toml"))); !reflect.DeepEqual(kept, want) || r.Key.Detail != nextKey || r.Stick.Detail != s.folder {
			t.Fatalf("%s: %+v is kept, and the file has %+v", when, kept, r)
		}
	}
	check(os.WriteFile(s.path("comanda.toml"+keptSuffix), []byte("{"), 0o600))
	agree("a spoilt note")

	s.stop()
	check(os.Remove(s.box.db))
	if done := must(s.restore(older, db.Options{})); !done.Access.NewerKey {
		t.Error("the restore does not tell of the newer key")
	}
	if key := must(KeyOf(ctx, s.box.db, s.box.line())); key != nextKey {
		t.Error("a command takes the key of the restored file")
	}
	agree("restored")

	s.stop()
	check(os.Remove(s.box.db))
	agree("begun anew")
	s.size = 3*int64(len(older)) + int64(len(older))/2 + 1<<20
	for range 4 {
		s.trade(day)
		s.fails(nil)
	}
	s.opens(s.newest(), nextSecret)
	s.opens(lostShops, secretKey)

	interims := s.newest()
	s.stop()
	check(os.Remove(s.box.db))
	agree("begun anew a second time")
	s.size += 2 * int64(len(older))
	for range 4 {
		s.trade(2 * 30 * day)
		s.fails(nil)
	}
	s.opens(interims, nextSecret)
	s.opens(lostShops, secretKey)
}

// The owner of a new box may have kept only the key of the backup.
func TestTheKeyOfATrialGivesWayToTheShops(t *testing.T) {
	testrun.Slow(t, "makes backups")
	backup := must(os.ReadFile(newStickShop(t).withStick().newest()))
	s := newStickShop(t)
	s.now = s.now.Add(day)
	_, trialKey, _ := NewKey()
	check(s.SetKey(t.Context(), trialKey, "test"))
	s.stop()
	check(os.Remove(s.box.db))
	must(s.restore(backup, db.Options{}))
	s.start()
	if r, kept := must(s.record(t.Context())), must(ReadKept(s.path("comanda.toml"))); r.Key.Detail != publicKey || kept.Key != publicKey || len(kept.Former) > 0 {
		t.Errorf("the file has the key %s, and %+v is kept", r.Key.Detail, kept)
	}
}

// The first key of a shop that is begun anew is that of the lost shop.
func TestANewShopHasASeriesOfItsOwn(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	s := newStickShop(t)
	check(s.SetKey(t.Context(), publicKey, "test"))
	lost := must(s.record(t.Context()))
	s.stop()
	check(os.Remove(s.box.db))
	s.start()
	if r := must(s.record(t.Context())); r.Key.Detail != publicKey || r.Series == lost.Series {
		t.Errorf("the lost shop had %+v, and the new one has %+v", lost, r)
	}
}

// The shop's disk takes no scratch folder, no note and no -shm, and the database can't be opened for writing.
func TestAFailingDisk(t *testing.T) {
	testrun.Slow(t, "makes many backups")
	s, ctx := newStickShop(t).withStick(), t.Context()
	s.stop()
	check(os.Symlink(s.path("nowhere/shm"), s.box.db+"-shm"))
	before, text := s.names(), s.text("comanda.db")
	standIn := must(store.Open(ctx, newBox(t, "").db, db.Options{Readers: 1, Synchronous: "OFF"}))
	defer standIn.Close()
	s.Keeper = NewKeeper(standIn, s.box.line(), 2, db.Options{Space: func(dir string) (db.Space, error) {
		if dir == s.dir {
			return db.Space{Total: 1 << 30}, nil
		}
		return db.Space{}, nil
	}})
	s.InPlaceOf(s.box.db)
	commits := standIn.Commits()

	check(s.WriteNow(ctx, "test"))
	s.opens(s.newest(), secretKey)
	check(s.Choose(ctx, t.TempDir(), "test"))
	s.opens(s.newest(), secretKey)
	var download bytes.Buffer
	var announced int64
	check(s.Download(ctx, "test", false, func(_ string, size int64) io.Writer {
		announced = size
		if scratches := must(filepath.Glob(s.path(".comanda-*"))); scratches != nil {
			t.Errorf("a kill would leave %q", scratches)
		}
		return &download
	}))
	b := newBox(t, "")
	if done := must(b.restore(download.Bytes(), db.Options{})); b.shop() != "centro" || !done.Manifest || announced != int64(download.Len()) {
		t.Errorf("%d bytes of %d restore as %+v", download.Len(), announced, done)
	}
	if s.text("comanda.db") != text || standIn.Commits() != commits || s.Busy() {
		t.Errorf("a database was written to; the folder had %q and has %q", before, s.names())
	}
}

func TestAStoppedBackupLeavesNothing(t *testing.T) {
	s := newStickShop(t)
	check(s.SetKey(t.Context(), publicKey, "test"))
	ctx, stop := context.WithCancel(t.Context())
	s.onRoom = stop
	if err := s.Choose(ctx, s.stick, "test"); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	s.wantFiles(0)
	s.fails(nil)
}

func TestSuspendInTheMiddleOfABackup(t *testing.T) {
	testrun.Slow(t, "makes several backups")
	s := newStickShop(t).withStick()
	s.onRoom = func() {
		s.onRoom = func() {}
		s.ExpectSleep()
		s.now = s.now.Add(12 * time.Hour)
		s.fails(nil)
		s.now = s.now.Add(12 * time.Hour)
		s.fails(errStuck)
	}
	s.trade(MostLost)
	s.wantFiles(2)
	s.opens(s.newest(), secretKey)
}
