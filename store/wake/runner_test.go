package wake

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/testrun"
)

// runs records when a job ran, counted from its start.
type runs struct {
	t  *testing.T
	mu sync.Mutex
	at []time.Duration
}

// record starts a job that answers next, and waits for its first run, which is not recorded.
func record(t *testing.T, r *Runner, job Job, next Next) *runs {
	all, began := &runs{t: t}, time.Now()
	job.Do = func(_ context.Context, why Cause) Next {
		all.mu.Lock()
		defer all.mu.Unlock()
		if !why.Has(Start) {
			all.at = append(all.at, time.Since(began))
		}
		return next
	}
	go r.Run(t.Context(), job)
	synctest.Wait()
	return all
}

// want lets some time pass, and compares the runs since the last call.
func (all *runs) want(after time.Duration, want ...time.Duration) {
	all.t.Helper()
	time.Sleep(after)
	synctest.Wait()
	all.mu.Lock()
	defer all.mu.Unlock()
	if !slices.Equal(all.at, want) {
		all.t.Errorf("ran at %v, want %v", all.at, want)
	}
	all.at = nil
}

const sec = time.Second

func TestCommitsAreGathered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(Options{})
		defer r.Listening()()
		own, others := record(t, r, Job{Own: 5 * sec}, Asleep()), record(t, r, Job{Others: AtOnce}, Asleep())
		for range 4 {
			r.Changed()
			time.Sleep(sec)
		}
		own.want(56*sec, 5*sec)
		r.OthersChanged()
		others.want(0, time.Minute)
		own.want(time.Minute)
	})
}

func TestCommitDuringARun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, n := New(Options{}), 0
		r.Run(t.Context(), Job{Own: sec, Do: func(_ context.Context, why Cause) Next {
			n++
			if n == 1 {
				r.Changed()
				return Asleep()
			}
			if why != Own {
				t.Errorf("woken by %b, want the commit", why)
			}
			return End()
		}})
	})
}

func TestSafetyLook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(Options{})
		asleep, glancing := record(t, r, Job{}, Asleep()), record(t, r, Job{AtClockChecks: true}, Asleep())
		glancing.want(2*ClockCheckEvery, ClockCheckEvery, 2*ClockCheckEvery)
		asleep.want(2*LookEvery, LookEvery, 2*LookEvery)
	})
}

func TestGlanceSharesAWakeUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(Options{})
		record(t, r, Job{}, In(10*sec))
		record(t, r, Job{AtClockChecks: true}, Asleep()).want(35*sec, 10*sec, 20*sec, 30*sec)
	})
}

func TestWithoutAListenerJobsPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(Options{})
		ended := r.Listening()
		job := record(t, r, Job{Others: 2 * sec}, Asleep())
		job.want(10 * sec)
		ended()
		job.want(5*sec, 12*sec, 14*sec)
	})
}

func TestOnlyTheBellEndsAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, bell := New(Options{}), make(chan struct{}, 1)
		job := record(t, r, Job{Own: AtOnce, Bell: bell}, Pause(time.Minute))
		r.Changed()
		job.want(70*sec, time.Minute)
		bell <- struct{}{}
		job.want(0, 70*sec)
	})
}

func TestClocksWakeEveryJob(t *testing.T) {
	for name, by := range map[string]struct{ wall, boot time.Duration }{
		"set forward": {wall: time.Hour}, "set back": {wall: -time.Hour}, "slept": {time.Hour, time.Hour}, "slept without a clock": {boot: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var times atomic.Int64
				r := New(Options{
					Now:  func() time.Time { return time.Now().Add(by.wall * time.Duration(times.Load())) },
					Boot: func() (string, int64) { return "boot", time.Now().UnixMilli() + by.boot.Milliseconds()*times.Load() },
				})
				job := record(t, r, Job{}, Pause(time.Hour))
				job.want(ClockCheckEvery + sec)
				times.Add(1)
				job.want(4*ClockCheckEvery, 2*ClockCheckEvery)
			})
		})
	}
}

func TestIdleStretchesOnlySafetyNets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(Options{Idle: time.Hour})
		for _, job := range []*runs{record(t, r, Job{}, Poll(sec)), record(t, r, Job{Others: sec}, Asleep()), record(t, r, Job{AtClockChecks: true}, Asleep()),
			record(t, r, Job{Files: []string{"secret"}}, Asleep()), record(t, r, Job{}, Asleep())} {
			defer job.want(0)
		}
		due, woken := record(t, r, Job{}, In(10*time.Minute)), record(t, r, Job{Own: sec}, Asleep())
		r.Changed()
		due.want(25*time.Minute, 10*time.Minute, 20*time.Minute)
		woken.want(0, sec)
	})
}

func TestJobStartsAgainAfterAPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		falls, told, began := []func(){func() { panic("loose wire") }, runtime.Goexit}, 0, time.Now()
		New(Options{}).Run(t.Context(), Job{Recover: func(error) { told++ }, Do: func(context.Context, Cause) Next {
			if told < len(falls) {
				falls[told]()
			}
			return End()
		}})
		if told != 2 || time.Since(began) != 2*restartAfter {
			t.Errorf("told of %d falls in %v", told, time.Since(began))
		}
	})
}

// With Idle no poll can be the reason.
func TestChangedFileWakes(t *testing.T) {
	testrun.OnlyOn(t, "linux", "inotify")
	path, read := filepath.Join(t.TempDir(), "secret"), make(chan string)
	write := func(path, text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	await := func(want string) {
		t.Helper()
		for got := ""; got != want; {
			select {
			case got = <-read:
			case <-time.After(20 * sec):
				t.Fatalf("%q was not read", want)
			}
		}
	}
	write(path, "first")
	go New(Options{Inotify: true, Idle: time.Hour}).Run(t.Context(), Job{Files: []string{path}, Do: func(ctx context.Context, _ Cause) Next {
		text, _ := os.ReadFile(path)
		select {
		case read <- string(text):
		case <-ctx.Done():
		}
		return Asleep()
	}})
	await("first")
	for _, text := range []string{"second", "third"} {
		write(path+".new", text)
		if err := os.Rename(path+".new", path); err != nil {
			t.Fatal(err)
		}
		await(text)
		write(path, text+", edited")
		await(text + ", edited")
	}
}
