package app_test

import (
	"context"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/handlers/app"
	"comanda/store/db"
	"comanda/store/lab/testrun"
)

// plugStickIn returns the recovery key's file, and the folder of the backups.
func (s *tillShop) plugStickIn() (keyFile, folder string) {
	s.Helper()
	stick := s.TempDir()
	keyFile = filepath.Join(s.TempDir(), "key")
	s.command("backup", "--whole", "--new-key", keyFile, filepath.Join(s.TempDir(), "by-hand.tar.age"))
	time.Sleep(time.Minute) // the reports follow the last change
	s.send("POST", "/backups/stick", "folder="+url.QueryEscape(stick))
	return keyFile, filepath.Join(stick, "comanda-backups")
}

// filesIn lists partial files too.
func filesIn(folder string) string {
	files, _ := filepath.Glob(folder + "/*")
	return strings.Join(files, "\n")
}

func (s *tillShop) logHas(line string) {
	s.Helper()
	if !strings.Contains(s.log.String(), line) {
		s.Errorf("the log lacks %q:\n%s", line, s.log.String())
	}
}

func TestAStopSavesWhatIsUnsaved(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	inTillShop(t, func(s *tillShop) {
		key, folder := s.plugStickIn()
		before := filesIn(folder)
		s.stop()
		s.serve()
		s.sellCoffee("late")
		s.send("POST", "/settings/apply", "").has("303")
		time.Sleep(time.Second)
		if now := filesIn(folder); now != before {
			s.Fatalf("without a stop after a change, the stick has\n%s", now)
		}
		s.stop()
		last := strings.TrimPrefix(filesIn(folder), before+"\n")
		elsewhere := newRig(s.T)
		if said := elsewhere.command("restore", last, "--key-file", key); !strings.Contains(said, ": 1 order of") {
			s.Errorf("the last backup restores as: %s", said)
		}
		s.serve()
		s.logHas("the last stop made a backup")
		s.page("/backups").has("comanda wrote a backup as it was switched off")
	})
}

func TestAStopDuringARestartSavesToo(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	inTillShop(t, func(s *tillShop) {
		key, folder := s.plugStickIn()
		s.stop()
		before := filesIn(folder)
		ctx, stop := context.WithCancel(s.Context())
		defer stop()
		env := s.env
		var starts int
		env.Lab.CrashPoints = func(app.Env, func(func())) (func(string), error) { // each start asks before it opens the file
			starts++
			if starts == 2 {
				stop()
			}
			return nil, nil
		}
		ended := make(chan int, 1)
		go func() { ended <- app.Main(ctx, []string{"serve", "--db", s.db}, env) }()
		time.Sleep(time.Second)
		s.sellCoffee("late")
		s.send("POST", "/settings/apply", "").has("303")
		if code := <-ended; code != 0 {
			s.Errorf("it ends with %d", code)
		}
		last := strings.TrimPrefix(filesIn(folder), before+"\n")
		if said := newRig(s.T).command("restore", last, "--key-file", key); !strings.Contains(said, ": 1 order of") {
			s.Errorf("the last backup restores as: %s", said)
		}
		s.serve()
		s.wantRows(`SELECT count(*) FROM unclean_stops`, "0")
	})
}

func TestAnIdleNightWritesNoBackup(t *testing.T) {
	testrun.Slow(t, "runs through a night")
	inTillShop(t, func(s *tillShop) {
		s.exec(`CREATE TABLE notes (text); INSERT INTO notes VALUES ('kept')`)
		_, folder := s.plugStickIn()
		before := filesIn(folder)
		s.stop()
		today := s.env.Now
		began := today()
		s.env.Now = func() time.Time { return today().Add(24 * time.Hour) }
		s.env.Boot = func() (string, int64) { return "next morning", today().Sub(began).Milliseconds() }
		s.serve()
		time.Sleep(time.Minute) // the start makes up for the night's care
		s.stop()
		if now := filesIn(folder); now != before {
			s.Errorf("the stick has\n%s\nafter these acts: %s", now, s.rows(`SELECT seq, action FROM operator_log`))
		}
	})
}

func TestAStopWithoutItsStickIsClean(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	inTillShop(t, func(s *tillShop) {
		_, folder := s.plugStickIn()
		s.sellCoffee("late")
		if err := os.Rename(folder, folder+"-pulled"); err != nil {
			s.Fatal(err)
		}
		s.stop()
		s.logHas("no backup was made before the stop")
		s.serve()
		s.logHas("the last stop could not make its backup")
		s.page("/backups").has("could not write a backup as it was switched off")
	})
}

func TestAHangingStickDelaysAStopOnlyAsLongAsItMay(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	inTillShop(t, func(s *tillShop) {
		_, folder := s.plugStickIn()
		var hangs atomic.Bool
		goesOn := make(chan struct{})
		s.env.Disk.Space = func(dir string) (db.Space, error) {
			if dir == folder && hangs.Load() {
				<-goesOn
			}
			return db.Space{}, nil
		}
		for _, c := range []struct {
			cause   error
			flags   []string
			allowed time.Duration
		}{
			{context.Canceled, nil, 10 * time.Second}, // Docker's default
			{context.Canceled, []string{"--stop-wait", "30s"}, 32 * time.Second},
			{app.ErrWindowClosed, nil, 5 * time.Second},
		} {
			s.stop()
			ctx, stop := context.WithCancelCause(s.Context())
			ended := make(chan int, 1)
			go func() { ended <- app.Main(ctx, append([]string{"serve", "--db", s.db}, c.flags...), s.env) }()
			time.Sleep(time.Second)
			s.sellCoffee(c.allowed.String())
			before := filesIn(folder)
			hangs.Store(true)
			began := time.Now()
			stop(c.cause)
			code := <-ended
			if took := time.Since(began); code != 0 || took >= c.allowed || took < c.allowed-time.Second {
				s.Errorf("with %v allowed, the stop took %v and ended with %d", c.allowed, took, code)
			}
			hangs.Store(false)
			goesOn <- struct{}{}
			time.Sleep(time.Second)
			if now := filesIn(folder); now != before {
				s.Errorf("the abandoned backup has left\n%s", now)
			}

			s.serve()
			if filesIn(folder) == before {
				s.Error("the next start has made no backup")
			}
			s.logHas("the last stop ended before its backup did")
			s.page("/backups").has("was switched off before its backup was finished")
		}
		s.wantRows(`SELECT count(*) FROM unclean_stops`, "0")
	})
}
