package whole

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/testrun"
)

func TestStick(t *testing.T) {
	testrun.Slow(t, "makes many backups")
	ctx, now, stick, full := t.Context(), time.Now(), t.TempDir(), false
	folder := filepath.Join(stick, stickFolder)
	keeper := func(public string) *Keeper {
		b := newBox(t, "centro")
		db := must(store.Open(ctx, b.db, store.Options{Readers: 1, Synchronous: "OFF", Now: func() time.Time { return now }}))
		t.Cleanup(func() { db.Close() })
		k := NewKeeper(db, b.line(), 2, store.Options{Space: func(dir string) (store.Space, error) {
			if strings.HasPrefix(dir, stick) && dir != folder {
				t.Errorf("a plain copy is made in %s", dir)
			}
			if full && dir == folder {
				return store.Space{Total: 1 << 30}, nil
			}
			return store.Space{}, nil
		}})
		if err := k.Choose(ctx, stick, "test"); !errors.Is(err, ErrKeyless) {
			t.Errorf("without a key: %v", err)
		}
		check(k.SetKey(ctx, public, "test"))
		return k
	}
	holds := func(public, want string) {
		t.Helper()
		var got []string
		check(filepath.WalkDir(folder, func(path string, e fs.DirEntry, err error) error {
			if path != folder && !bytes.HasPrefix(must(os.ReadFile(path)), []byte(Magic)) {
				t.Errorf("%s is not encrypted", path)
			}
			if m := regexp.MustCompile(strings.ToLower(KeyName(public)) + `-(.*)\.tar`).FindStringSubmatch(path); m != nil {
				got = append(got, m[1])
			}
			return err
		}))
		if strings.Join(got, " ") != want {
			t.Errorf("the stick holds %v, want %s", got, want)
		}
	}
	_, lostKey, _ := NewKey()
	check(keeper(lostKey).Choose(ctx, stick, "test"))
	k := keeper(publicKey)
	after := func(d time.Duration) { now = now.Add(d); k.daily(ctx, 0) }
	for _, dir := range []string{"", ".", stick + "/missing"} {
		if err := k.Choose(ctx, dir, "test"); !errors.Is(err, ErrNoFolder) {
			t.Errorf("%q: %v", dir, err)
		}
	}
	full = true
	if err := k.Choose(ctx, stick, "test"); !errors.Is(err, ErrStickFull) || must(k.record(ctx)).Stick.ID != 0 {
		t.Errorf("a full stick is chosen: %v", err)
	}
	full = false
	check(k.Choose(ctx, stick, "test"))
	after(day - time.Minute)
	holds(publicKey, "daily-1")
	after(time.Minute)
	after(day)
	for range 3 {
		now = now.Add(time.Second)
		check(k.WriteNow(ctx, "test"))
	}
	holds(publicKey, "daily-2 daily-3 extra-2 extra-3")

	full = true
	after(day)
	if !errors.Is(k.Failure(), ErrStickFull) {
		t.Errorf("a full stick: %v", k.Failure())
	}
	full = false
	check(os.Rename(folder, folder+"-pulled"))
	after(tryAgain)
	if !errors.Is(k.Failure(), ErrStickGone) || exists(folder) {
		t.Errorf("a pulled stick: %v", k.Failure())
	}
	check(os.Rename(folder+"-pulled", folder))
	holds(publicKey, "daily-2 daily-3 extra-2 extra-3")
	after(tryAgain)
	if k.Failure() != nil {
		t.Error(k.Failure())
	}

	nextSecret, nextKey, _ := NewKey()
	check(k.SetKey(ctx, nextKey, "test"))
	after(time.Second)
	holds(publicKey, "extra-2 extra-3 daily-4 daily-5")
	holds(lostKey, "daily-1")
	r := must(k.record(ctx))
	must(Open(ctx, bytes.NewReader(must(os.ReadFile(r.Daily.Detail))), nextSecret, k.db.Path(), store.Options{})).Close()
	if !r.StickIsHere() || r.Elsewhere(now) {
		t.Error("a folder on the shop's own disk counts as another disk")
	}
	check(k.GiveUp(ctx, "test"))
	after(day)
	holds(publicKey, "extra-2 extra-3 daily-4 daily-5")
}
