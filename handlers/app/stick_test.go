package app_test

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/platform"
)

// otherDisk is a folder on another filesystem than the tests' own.
func otherDisk(t *testing.T) string {
	testrun.OnlyOn(t, "linux", "/dev/shm as a second disk")
	dir, err := os.MkdirTemp("/dev/shm", "comanda-stick-")
	if err != nil {
		t.Skipf("there is no second disk: %v", err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if platform.SameDisk(dir, t.TempDir()) {
		t.Skip("there is no second disk")
	}
	return dir
}

// newestOn is when the newest backup in a folder was made, by its name.
func (s *tillShop) newestOn(folder string) time.Time {
	s.Helper()
	files, _ := filepath.Glob(folder + "/*.tar.age")
	if files == nil {
		s.Fatalf("%s has no backup", folder)
	}
	at, _ := time.Parse("20060102T150405Z", regexp.MustCompile(`\d{8}T\d{6}Z`).FindString(slices.Max(files)))
	return at
}

func TestADayOfTrade(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "makes many backups")
	stick := otherDisk(t)
	folder := filepath.Join(stick, "comanda-backups")
	inTillShop(t, func(s *tillShop) {
		_, kept := s.showKey("")
		s.send("POST", "/backups/key/kept", kept)
		s.send("POST", "/backups/stick", "folder="+url.QueryEscape(stick))
		s.page("/backups").has("Every 15 min while the shop trades", "The newest copy on another disk is 1 min old")
		for minute := range 70 {
			s.sellCoffee(fmt.Sprint(minute))
			time.Sleep(59 * time.Second)
			if lost := s.env.Now().Sub(s.newestOn(folder)); lost > 15*time.Minute {
				s.Fatalf("in minute %d a dead disk costs %v", minute, lost)
			}
		}
		s.page("/").has("The newest copy on another disk is 12 min old.").lacks(noBackup)
		closed := s.env.Now()
		s.book("drawer", `{"id":"z","kind":"closing","amount":"1400"}`)
		time.Sleep(5 * time.Second)
		if s.newestOn(folder).Before(closed) {
			s.Error("a closing is not saved at once")
		}
		if lines := s.command("sql", "SELECT action FROM operator_log WHERE act = 'backup.written'"); strings.Count(lines, "wrote") != 1 {
			s.Errorf("the operator log has\n%s", lines)
		}

		time.Sleep(20 * time.Minute) // the reports may follow the last sale
		last := s.newestOn(folder)
		time.Sleep(time.Hour)
		if now := s.newestOn(folder); now != last {
			s.Errorf("an idle shop's stick was written at %v, after %v", now, last)
		}
		s.page("/").has("nothing has changed since").lacks(noBackup)

		if err := os.Rename(folder, folder+"-pulled"); err != nil {
			s.Fatal(err)
		}
		s.sellCoffee("next day")
		time.Sleep(5 * time.Second)
		s.stop()
		s.serve()
		s.page("/backups").has("The stick is not there")
		if err := os.Rename(folder+"-pulled", folder); err != nil {
			s.Fatal(err)
		}
		time.Sleep(70 * time.Second)
		s.page("/backups").has("is 1 min old").lacks("The stick is not there")
	})
}

func TestAStartRemovesWhatAKillHasLeft(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	inTillShop(t, func(s *tillShop) {
		s.stop()
		if err := os.Mkdir(filepath.Join(s.dir, ".comanda-partial-1"), 0o700); err != nil {
			s.Fatal(err)
		}
		left := []string{s.write(".comanda-partial-1/copy-wal", "orders"), s.write("refund-new.token", "sk"), s.write(".shop.toml.unsaved.refund-new.token", "")}
		s.serve()
		for _, path := range left {
			if _, err := os.Stat(path); err == nil {
				s.Errorf("%s is still there", path)
			}
		}
	})
}
