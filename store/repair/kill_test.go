package repair_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox/outboxtest"
	"comanda/store/repair"
)

func TestMain(m *testing.M) { os.Exit(outboxtest.Parts{"repair": repairAloud}.Run(m)) }

// The stages that follow those of store.Repair.
const (
	installing = "installing"
	installed  = "installed"
)

// repairAloud repairs the file args[0], and prints each stage as it begins.
func repairAloud(args []string, _ *bufio.Scanner, out io.Writer) error {
	ctx := context.Background()
	opt := db.Options{Progress: func(doing string) { fmt.Fprintln(out, doing) }}
	repaired, err := store.Repair(ctx, repair.Request{File: args[0]}, opt)
	if err != nil {
		return err
	}
	defer repaired.Remove()
	opt.Progress(installing)
	if err := repaired.Install(ctx, false, nil); err != nil {
		return err
	}
	opt.Progress(installed)
	return nil
}

// killRepair sends SIGKILL to a repair some time after it has begun a stage.
func (s *shopFile) killRepair(stage string, after time.Duration) {
	child := outboxtest.Spawn(s.T, "repair", s.path)
	for child.Out.Text() != stage {
		child.Hear()
	}
	time.Sleep(after)
	child.Kill()
}

// Wherever the kill lands, the damaged file and its -wal are as they were, under their own names or the kept ones.
func TestKillAtEachStageOfARepair(t *testing.T) {
	stages := []string{"copying the table orders", "comparing the tables", "checking the repaired file", installing, installed}
	for seed := range testrun.Size(5, 20) {
		stage := stages[seed%len(stages)]
		after := time.Duration(rand.New(rand.NewPCG(uint64(seed), 2)).Int64N(int64(80 * time.Millisecond)))
		t.Run(fmt.Sprint(after, " into ", stage), func(t *testing.T) {
			original := newShop(t)
			index := original.pages("outbox_order_id", "leaf")[0]
			s := original.crash()
			s.blank(index)
			file := s.bytes("")
			wal := s.bytes("-wal")

			s.killRepair(stage, after)
			_, err := db.Resolve(s.path, true) // as every start and command does first
			noError(t, err)
			isStillDamaged := bytes.Equal(s.bytes(""), file)
			t.Log("it is still damaged:", isStillDamaged)
			if isStillDamaged {
				s.repair()
				left, _ := filepath.Glob(filepath.Join(filepath.Dir(s.path), ".comanda-partial-*", "copy*"))
				if len(left) > 0 {
					t.Errorf("left on the disk: %q", left)
				}
			}
			if !bytes.Equal(s.bytes(".before-restore-1"), file) || !bytes.Equal(s.bytes(".before-restore-1-wal"), wal) {
				t.Error("the damaged file or its -wal has changed")
			}
			s.open(func(db *store.DB) { noError(t, db.Damage()) })
			if diff := cmp.Diff(original.contents(), s.contents()); diff != "" {
				t.Errorf("%.2000s", diff)
			}
		})
	}
}
