//go:build integration

package machine

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gofrs/flock"
	"github.com/google/go-cmp/cmp"

	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/crashdisk"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// onBox runs a test in a bubble, with a box whose folder is empty.
func onBox(t *testing.T, test func(*testing.T, *Machine)) {
	t.Helper()
	check(t, crashdisk.ReplaceDefault())
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)))
		test(t, New(NewNetwork(), dir, 1))
	})
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// book is a real store's file, and the credit limits in it that were acknowledged.
type book struct {
	t           *testing.T
	machine     *Machine
	path        string
	synchronous string
	ballast     bool

	mu    sync.Mutex
	asked int
	acked []string
}

func newBook(t *testing.T, m *Machine, name string) *book {
	b := &book{t: t, machine: m, path: filepath.Join(m.Dir, name)}
	check(t, os.MkdirAll(filepath.Dir(b.path), 0o700))
	return b
}

// start runs work in a process that has the file open. Only a killed process may fail.
func (b *book) start(work func(*Process, *store.DB) error) *Process {
	return b.machine.Start(func(p *Process) {
		opt := p.Options()
		opt.Readers, opt.Synchronous, opt.Ballast = 1, b.synchronous, b.ballast
		db, err := store.Open(p.Context(), b.path, opt)
		if err == nil {
			err = errors.Join(work(p, db), db.Close())
		}
		if err != nil && !p.Killed() {
			b.t.Error(err)
		}
	})
}

func (b *book) run(work func(*Process, *store.DB) error) { <-b.start(work).Done() }

func (b *book) add(db *store.DB) error {
	b.mu.Lock()
	b.asked++
	id := fmt.Sprintf("C%08d", b.asked)
	b.mu.Unlock()
	err := db.Accept(context.Background(), func(tx *outbox.Tx) error {
		return shop.In(tx).SetCredit(shop.Credit{CustomerID: id, Currency: "MXN", Limit: "1.00"}, "test")
	})
	if err == nil {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.acked = append(b.acked, id)
	}
	return err
}

func (b *book) adding(n int) func(*Process, *store.DB) error {
	return func(_ *Process, db *store.DB) (err error) {
		for i := 0; i < n && err == nil; i++ {
			err = b.add(db)
			time.Sleep(time.Millisecond)
		}
		return err
	}
}

// lost counts the acknowledged limits that the file lacks, and forgets them.
func (b *book) lost(db *store.DB) (n int, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	err = db.View(context.Background(), func(tx *outbox.Tx) error {
		all, err := shop.In(tx).Credits("", "", "", b.asked+1)
		n = len(b.acked)
		b.acked = slices.DeleteFunc(b.acked, func(id string) bool {
			_, there := slices.BinarySearchFunc(all, id, func(c shop.Credit, id string) int { return strings.Compare(c.CustomerID, id) })
			return err == nil && !there
		})
		n -= len(b.acked)
		return err
	})
	return n, err
}

// audit fails the test if the file is damaged, and returns how many acknowledged limits it lacks.
func (b *book) audit() (lost int) {
	b.run(func(p *Process, db *store.DB) error {
		v, err := db.Backups.Verify(p.Context())
		if err != nil || v.Damage != "" {
			return fmt.Errorf("damage %q: %w", v.Damage, err)
		}
		lost, err = b.lost(db)
		return err
	})
	return lost
}

// storm ends processes on two files by kills and power cuts, at any operation from the start to the close. It returns
// the number of acknowledged commits that were lost.
func storm(t *testing.T, m *Machine, synchronous string, rounds int) (lost int) {
	r := rand.New(rand.NewPCG(1, 1))
	books := []*book{newBook(t, m, "shop.db"), newBook(t, m, "centre/shop.db")}
	cuts, kills := map[string]int{}, 0
	for _, b := range books {
		b.synchronous = synchronous
	}
	for range rounds {
		b := books[r.IntN(len(books))]
		kill, after := r.IntN(3) == 0, 1+r.IntN(150)
		if !kill {
			m.CutPowerAfter(after)
		}
		p := b.start(func(p *Process, db *store.DB) error {
			if kill {
				p.KillAfter(after)
			}
			n, err := b.lost(db)
			lost += n
			return errors.Join(err, b.adding(6)(p, db))
		})
		<-p.Done()
		if !kill {
			m.CutPower()
			cuts[m.PowerUp()]++
		} else if p.Killed() {
			kills++
		}
	}
	if len(cuts) < len(crashdisk.Cuts) || kills == 0 || books[0].asked < rounds/4 {
		t.Errorf("too calm: cuts %v, %d kills, %d commits", cuts, kills, books[0].asked)
	}
	return lost + books[0].audit() + books[1].audit()
}

func TestAcknowledgedCommitsSurviveCutsAndKills(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	onBox(t, func(t *testing.T, m *Machine) {
		if lost := storm(t, m, "FULL", testrun.Size(30, 500)); lost > 0 {
			t.Errorf("%d acknowledged commits were lost", lost)
		}
	})
}

func TestCutsLoseCommitsThatWereNotSynced(t *testing.T) {
	testrun.Slow(t, "many power cuts")
	onBox(t, func(t *testing.T, m *Machine) {
		if storm(t, m, "NORMAL", 60) == 0 {
			t.Error("nothing was lost without syncs")
		}
	})
}

func TestOtherProcessesOutliveAKill(t *testing.T) {
	testrun.Slow(t, "many kills")
	onBox(t, func(t *testing.T, m *Machine) {
		b := newBook(t, m, "shop.db")
		b.run(b.adding(1))
		survivor := b.start(func(p *Process, db *store.DB) (err error) {
			for p.Context().Err() == nil && err == nil {
				err = b.adding(1)(p, db)
			}
			return err
		})
		for after := 1; after < testrun.Size(30, 100); after++ {
			<-b.start(func(p *Process, db *store.DB) error {
				p.KillAfter(after)
				return b.adding(1000)(p, db)
			}).Done()
		}
		survivor.Stop()
		<-survivor.Done()
		if survivor.Killed() || b.audit() > 0 {
			t.Error("the other process was killed, or commits were lost")
		}
	})
}

func contents(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	walk(dir, func(path string, info os.FileInfo) {
		body, _ := os.ReadFile(path) // a folder has none
		if !strings.HasSuffix(path, "-shm") {
			all[path] = fmt.Sprintf("%v %x", info.Mode(), sha256.Sum256(body))
		}
	})
	return all
}

func TestDyingLeavesNoTrace(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for name, end := range map[string]func(*Machine, *Process){
		"kill":      func(_ *Machine, p *Process) { p.Kill() },
		"power cut": func(m *Machine, _ *Process) { m.CutPower() },
	} {
		t.Run(name, func(t *testing.T) {
			onBox(t, func(t *testing.T, m *Machine) {
				b := newBook(t, m, "shop.db")
				large := filepath.Join(m.Dir, "scratch", "copy")
				check(t, errors.Join(os.Mkdir(filepath.Dir(large), 0o700), os.WriteFile(large, make([]byte, 2*smallFile), 0o600)))
				var before map[string]string
				var said strings.Builder
				b.run(func(p *Process, db *store.DB) error {
					h, err := db.NewHolder(p.Context(), 1)
					if err != nil {
						return err
					}
					ended, err := h.Begin(7)
					if err = errors.Join(err, b.add(db)); err != nil {
						return err
					}
					before = contents(t, m.Dir)
					fmt.Fprint(p.Output(&said), "alive")
					if db.Update(context.Background(), func(tx *outbox.Tx) error {
						end(m, p) // with the write lock held
						return shop.In(tx).SetCredit(shop.Credit{CustomerID: "A", Currency: "MXN", Limit: "1.00"}, "test")
					}) == nil {
						t.Error("a killed process has committed")
					}
					if _, err := b.lost(db); err == nil {
						t.Error("a killed process has taken a lock")
					}
					fmt.Fprint(p.Output(&said), "dead")
					ended()
					return errors.Join(h.Close(), os.RemoveAll(filepath.Dir(large)), os.WriteFile(b.path+".note", nil, 0o600))
				})
				m.PowerUp()
				if diff := cmp.Diff(before, contents(t, m.Dir)); diff != "" || before[b.path+"-wal"] == "" || said.String() != "alive" {
					t.Errorf("it said %q, and the folder changed:\n%s", &said, diff)
				}
			})
		})
	}
}

func TestKillBesideAnotherProcessRestoresOnlyItsOwnLockFile(t *testing.T) {
	onBox(t, func(t *testing.T, m *Machine) {
		holding := func(name string) (*Process, string) {
			path := filepath.Join(m.Dir, name)
			return m.Start(func(p *Process) {
				lock := flock.New(path)
				must(errors.Join(lock.Lock(), os.WriteFile(path, []byte("at the kill"), 0o600)))
				<-p.Context().Done()
				time.Sleep(time.Second)
				must(errors.Join(os.Remove(path), lock.Unlock()))
			}), path
		}
		victim, its := holding("victim.lock")
		other, theirs := holding("other.lock")
		synctest.Wait()
		victim.Kill()
		check(t, os.WriteFile(theirs, []byte("later"), 0o600))
		<-victim.Done()
		for path, want := range map[string]string{its: "at the kill", theirs: "later"} {
			if got, err := os.ReadFile(path); string(got) != want {
				t.Errorf("%s holds %q (%v), want %q", path, got, err, want)
			}
		}
		other.Stop()
		<-other.Done()
	})
}

// The -wal that a clean stop removes may come back at a cut, but not beside a file that was restored since.
func TestRestoredFileSurvivesACut(t *testing.T) {
	testrun.Slow(t, "many power cuts")
	onBox(t, func(t *testing.T, m *Machine) {
		b := newBook(t, m, "shop.db")
		for round := range 8 {
			b.run(b.adding(1))
			backupFile := filepath.Join(m.Dir, fmt.Sprint("backup", round))
			_, err := backup.Backup(t.Context(), b.path, backupFile, db.Options{})
			check(t, err)
			b.run(b.adding(2))
			check(t, os.Rename(backupFile, b.path))
			m.CutPower()
			m.PowerUp()
			if lost := b.audit(); lost != 2 {
				t.Fatalf("the restored file lacks %d commits, want the 2 after its backup", lost)
			}
		}
	})
}

func TestFullDiskRefusesGrowthUntilItIsFreed(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	onBox(t, func(t *testing.T, m *Machine) {
		b := newBook(t, m, "shop.db")
		b.ballast = true
		b.run(b.adding(1))
		b.run(func(p *Process, database *store.DB) error {
			m.Fill(0)
			if space, _ := p.Options().Space(m.Dir); space.Used != 100 || space.Free != 0 {
				t.Errorf("a full disk is measured as %+v", space)
			}
			if err := b.adding(100)(p, database); !errors.Is(err, db.ErrFull) {
				t.Errorf("new work on a full disk: %v", err)
			}
			accepted := database.Update(p.Context(), func(tx *outbox.Tx) error { // in the room of the ballast
				return shop.In(tx).SetCredit(shop.Credit{CustomerID: "A", Currency: "MXN", Limit: "1.00"}, "test")
			})
			m.Free()
			time.Sleep(time.Minute)
			return errors.Join(accepted, b.add(database))
		})
	})
}

func TestWritesOfAnyProcessAreSignalled(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	onBox(t, func(t *testing.T, m *Machine) {
		b := newBook(t, m, "shop.db")
		wal, other := m.watch(t.Context(), b.path+"-wal"), m.watch(t.Context(), b.path+"2-wal")
		b.run(b.adding(1))
		if len(wal) != 1 || len(other) != 0 {
			t.Errorf("%d signals for the file and %d for another", len(wal), len(other))
		}
	})
}

func TestClocksOverAStepAndAPowerCut(t *testing.T) {
	onBox(t, func(t *testing.T, m *Machine) {
		first, began := m.Boot()
		time.Sleep(time.Hour)
		m.StepClock(-3 * time.Hour)
		if id, ms := m.Boot(); id != first || ms-began != time.Hour.Milliseconds() {
			t.Errorf("after an hour and a step the boot clock reads %s %d, from %s %d", id, ms, first, began)
		}
		m.CutPower()
		if p := m.Start(func(*Process) { t.Error("a process ran without power") }); !p.Killed() || m.On() {
			t.Error("the box has power")
		}
		m.PowerUp()
		if id, ms := m.Boot(); id == first || ms != began || time.Since(m.Now()) != 3*time.Hour {
			t.Errorf("the next boot reads %s %d, and its wall clock is %s behind", id, ms, time.Since(m.Now()))
		}
	})
}
