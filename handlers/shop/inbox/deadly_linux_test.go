package inbox

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"comanda/handlers/shop/inbox/shoptest"
	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// deadlyMap asks for 8 GB in one instruction that no guard of jq sees, if the body says so.
var deadlyMap = cmp.Or(os.Getenv("LIFE_MAP"), `(if .deadly then fromstream([[500000000], 1]) end) | `+shoptest.Config().Map)

func deadlyShop(t *testing.T, items ...string) *Source {
	s := shopSource(t, func(c *source.Config) {
		c.Map, c.Pull, c.TokenFile = deadlyMap, &source.Pull{List: `"x"`}, "x"
	})
	s.API = &orderList{items: items}
	return s
}

// killed ends the process within its first mapping, as a kill may.
type killed struct{ Marks }

func (k killed) Mark(n int64) func(bool) {
	k.Marks.Mark(n)
	os.Exit(3)
	return nil
}

// TestOneLife is a process of the tests below: it reads the list, decides what is due, and never stops cleanly.
func TestOneLife(t *testing.T) {
	path := os.Getenv("LIFE_FILE")
	if path == "" {
		return
	}
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	db, err := storetest.Open(t, path, db.Options{})
	check(err)
	var marks Marks
	marks, err = db.NewHolder(t.Context(), 1)
	check(err)
	if os.Getenv("LIFE_KILLED") != "" {
		marks = killed{marks}
	}
	var pages uint64
	statm, _ := os.ReadFile("/proc/self/statm")
	_, err = fmt.Sscan(string(statm), &pages)
	check(err)
	most := pages*uint64(os.Getpagesize()) + 2<<30
	check(syscall.Setrlimit(syscall.RLIMIT_AS, &syscall.Rlimit{Cur: most, Max: most}))
	s := deadlyShop(t, strings.Fields(os.Getenv("LIFE_LIST"))...)
	b := New(Options{Director: &triage.Director{DB: db}, Sources: []*Source{s}, Marks: marks})
	check(b.Start(t.Context()))
	_, err = b.pull(t.Context(), s)
	check(err)
	check(b.RunOnce(t.Context()))
	fmt.Printf("inherited %d;", len(marks.LeftMarks()))
}

func (r *rig) life(env ...string) (said []byte, lived bool) {
	process := exec.CommandContext(r.t.Context(), os.Args[0], "-test.run=^TestOneLife$", "-test.timeout=30s")
	process.Env = append(append(os.Environ(), "LIFE_MAP="+deadlyMap, "LIFE_FILE="+r.db.Path()), env...)
	said, err := process.CombinedOutput()
	return said, err == nil
}

// deaths starts processes until one lives.
func (r *rig) deaths(env ...string) (n int) {
	for ; n < 9; n++ {
		said, lived := r.life(env...)
		if lived {
			break
		}
		if !lacksMemory.Match(said) {
			r.t.Fatalf("it ended for another reason: %.2000s", said)
		}
	}
	return n
}

// lacksMemory is what the runtime says when it gets no more, without and with the race detector.
var lacksMemory = regexp.MustCompile(`out of memory|too many address space collisions`)

func TestDeadlyDeliveries(t *testing.T) {
	testrun.Slow(t, "starts processes")
	const one, two = `{"id":8,"deadly":true}`, `{"id":9,"deadly":true}`
	for name, c := range map[string]struct {
		webhooks []string
		list     string
		deadly   int
	}{
		"a webhook":       {[]string{`{"id":1}`, one, `{"id":2}`}, "", 1},
		"two in a batch":  {[]string{`[{"id":1},` + one + `,` + two + `,{"id":2}]`}, "", 2},
		"items of a list": {nil, `{"id":1} ` + one + ` ` + two + ` {"id":2}`, 2},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, deadlyShop(t))
			r.keep(c.webhooks...)
			if n := r.deaths("LIFE_LIST=" + c.list); n <= c.deadly || n > 2*c.deadly {
				t.Errorf("%d deaths", n)
			}
			if n := r.deaths("LIFE_LIST=" + c.list); n > 0 {
				t.Errorf("%d further deaths", n)
			}
			if got := r.outcome(); strings.Count(got, "decided") != 2 || strings.Count(got, "aside the server ended twice") != c.deadly {
				t.Error(got)
			}
		})
	}
}

// A kill makes a suspect, which the next process decides and does not hand on.
func TestKillChargesNoDelivery(t *testing.T) {
	testrun.Slow(t, "starts processes")
	r := newRig(t, deadlyShop(t))
	r.keep(`{"id":1}`)
	if _, lived := r.life("LIFE_KILLED=1"); lived {
		t.Fatal("it was not killed")
	}
	for _, want := range []string{"inherited 1;", "inherited 0;"} {
		if said, _ := r.life(); !bytes.Contains(said, []byte(want)) {
			t.Errorf("%s, want %s", said, want)
		}
	}
	r.wants("decided shop/1 | ")
}
