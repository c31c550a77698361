package offsite

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/ops/offsite/buckettest"
	"comanda/handlers/ops/whole"
	"comanda/schema/health"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/wake"
)

func TestUploadsHourlyWhileThereIsTrade(t *testing.T) {
	testrun.Slow(t, "makes several backups")
	inShop(t, func(s *testShop) {
		s.wait(0)
		s.wantBackups(1, "at first")
		s.trade(59 * time.Minute)
		s.restart()
		s.wait(0)
		s.wantBackups(1, "within the hour")
		if newest := s.status().Newest; newest.Current || newest.Age(s.now()) != 59*time.Minute {
			s.t.Errorf("the newest is %+v", newest)
		}
		s.wait(time.Minute)
		s.wantBackups(2, "after an hour")
		s.wait(week - time.Minute)
		s.wantBackups(2, "without trade")
		if !s.status().Newest.Current {
			s.t.Error("an idle shop's backup is not current")
		}
		s.wait(time.Minute)
		s.wantBackups(3, "after an idle week")

		client := storetest.Client(s.t, s.opt.DB.Path())
		must(client.Exec(`CREATE TABLE own (name TEXT)`))
		check(client.Close())
		s.wait(time.Hour)
		s.wantBackups(4, "after a change of an application's table")
		s.wait(-30 * day)
		s.wantBackups(5, "after the clock was set back")
		s.newKey()
		if newest := s.status().Newest; !newest.At.IsZero() {
			s.t.Errorf("a backup for the former key counts: %+v", newest)
		}
		s.wait(0)
		s.wantBackups(6, "for a new key")
		s.opened(s.wire.Backups()[5].Body)
	})
}

func TestNothingUnencryptedLeaves(t *testing.T) {
	inShop(t, func(s *testShop) {
		check(s.opt.DB.Update(s.t.Context(), func(tx *outbox.Tx) error { return shop.In(tx).NameShop("centro", "test") }))
		s.wait(0)
		s.wantBackups(1, "at first")
		backup := s.wire.Backups()[0]
		if !regexp.MustCompile(`^comanda/[0-9a-f]{20}/[a-z2-7]{26}\.tar\.age$`).MatchString(backup.Key) {
			s.t.Errorf("the key is %s", backup.Key)
		}
		requests := strings.Join(s.wire.Requests(), "\n")
		for _, word := range []string{"centro", "SQLite", "X-Amz-Meta", testSecret, must(whole.PublicKeys(s.recoveryKey))[0]} {
			if strings.Contains(requests, word) || bytes.Contains(backup.Body, []byte(word)) {
				s.t.Errorf("%q has left the box:\n%s", word, requests)
			}
		}
		if shop := s.opened(backup.Body).Shop; shop != "centro" {
			s.t.Errorf("the backup is of %q", shop)
		}
		if state := string(must(os.ReadFile(s.state.path))); strings.Contains(state, path.Base(backup.Key)) || strings.Contains(state, testSecret) {
			s.t.Errorf("a thief reads %s", state)
		}
	})
}

func TestTheTroubleOfVersioningEndsOnlyWithAnAnswer(t *testing.T) {
	inShop(t, func(s *testShop) {
		onVersioning := func(answer func(http.ResponseWriter, *http.Request) bool) {
			s.wire.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
				return r.URL.Query().Has("versioning") && answer(w, r)
			})
		}
		wantTroubles := func(n int, when string) {
			if got := s.Problems().Only(health.OffsiteUnversioned); len(got) != n {
				s.t.Errorf("%s: the troubles are %v", when, got)
			}
		}
		onVersioning(answerWith(200, "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>"))
		s.wait(0)
		wantTroubles(1, "while it is suspended")
		onVersioning(refuseWith(503, "SlowDown"))
		s.trade(time.Hour)
		s.wantBackups(2, "without an answer")
		wantTroubles(1, "without an answer")
		onVersioning(answerWith(200, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"))
		check(s.Ask(s.t.Context()))
		wantTroubles(0, "after a test")
	})
}

// onSecondPart spoils the requests of an upload's second part, some times.
func onSecondPart(times int64, spoil func(http.ResponseWriter, *http.Request) bool) func(http.ResponseWriter, *http.Request) bool {
	var seen atomic.Int64
	return func(w http.ResponseWriter, r *http.Request) bool {
		return r.URL.Query().Get("partNumber") == "2" && seen.Add(1) <= times && spoil(w, r)
	}
}

func (s *testShop) sentBytes() (sum int64) {
	for _, one := range s.state.get().Sent {
		sum += one.Bytes
	}
	return sum
}

func TestACutUploadNeverCounts(t *testing.T) {
	testrun.Slow(t, "makes several backups")
	inShop(t, func(s *testShop) {
		s.partBytes = 4 << 10
		for name, intercept := range map[string]func(http.ResponseWriter, *http.Request) bool{
			"a part is cut": onSecondPart(mostTries, cut),
			"a part hangs":  onSecondPart(mostTries, hang),
			"the end fails with status 200": func(w http.ResponseWriter, r *http.Request) bool {
				return r.Method == http.MethodPost && r.URL.Query().Has("uploadId") && refuseWith(200, "InternalError")(w, r)
			},
		} {
			s.wire.Intercept(intercept)
			s.wait(time.Hour)
			s.wantBackups(0, name)
			if status := s.status(); !isTransient(status.Failure) || !status.Newest.At.IsZero() || len(s.opt.DB.Backups.Scratches()) > 0 {
				s.t.Errorf("%s: %+v, and %q are left", name, status, s.opt.DB.Backups.Scratches())
			}
		}

		before := s.sentBytes()
		s.wire.Intercept(onSecondPart(2, cut))
		s.wait(time.Hour)
		s.wantBackups(1, "a part is cut twice")
		backup := s.wire.Backups()[0]
		s.opened(backup.Body)
		if spent := s.sentBytes() - before; spent != backup.Size+2*s.partBytes || s.status().Failure.Code != "" {
			s.t.Errorf("%d bytes are booked for %d, and the failure is %v", spent, backup.Size, s.status().Failure)
		}
	})
}

func TestOnlyAConfirmedUploadCounts(t *testing.T) {
	const encrypted = "X-Amz-Server-Side-Encryption" // so the ETag need not be a checksum
	early := func(w http.ResponseWriter, r *http.Request) bool {
		_, _ = io.CopyN(io.Discard, r.Body, 1000)
		w.Header().Set(encrypted, "aws:kms")
		w.Header().Set("ETag", `"abc"`)
		return true
	}
	for name, c := range map[string]struct {
		answer func(http.ResponseWriter, *http.Request) bool
		want   Code
	}{
		"an error in the body":     {answerWith(200, "<Error><Code>InternalError</Code></Error>", "ETag", `"abc"`, encrypted, "aws:kms"), Unavailable},
		"an early answer":          {early, CutOff},
		"another body's checksum":  {answerWith(200, "", "ETag", `"abc"`), CutOff},
		"a service that encrypts":  {answerWith(200, "", "ETag", `"abc"`, encrypted, "aws:kms"), ""},
		"a service that splits it": {answerWith(200, "", "ETag", `"`+strings.Repeat("a", 32)+`-2"`), ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWire(t)
			w.Intercept(c.answer)
			const size = 1 << 20
			_, err := w.open(buckettest.Adder).put(t.Context(), "key", io.NewSectionReader(bytes.NewReader(make([]byte, size)), 0, size))
			if codeOf(err) != c.want {
				t.Errorf("%s: %v, want %q", name, err, c.want)
			}
			time.Sleep(time.Minute) // the server lingers over a body that it has not read
		})
	}
}

func TestAKeyThatMayNotSendPartsSendsOnePiece(t *testing.T) {
	inShop(t, func(s *testShop) {
		s.partBytes = 4 << 10
		s.wire.Intercept(refuseWith(403, "AccessDenied"))
		s.wait(0)
		if got := s.status().Failure; got.Code != Refused || s.sentBytes() != 0 {
			s.t.Errorf("a key that may not add at all: %v, after %d bytes", got, s.sentBytes())
		}
		s.wire.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			return r.Method == http.MethodPost && refuseWith(403, "AccessDenied")(w, r)
		})
		s.wait(time.Minute)
		s.wantBackups(1, "without parts")
	})
}

func TestDaysWithoutInternet(t *testing.T) {
	testrun.Slow(t, "makes several backups")
	inShop(t, func(s *testShop) {
		s.wait(0)
		s.wire.isOffline.Store(true)
		for _, minutes := range []time.Duration{1, 2, 4} {
			if next := s.trade(time.Hour); next != wake.Pause(minutes*time.Minute) || s.Problems() != nil {
				s.t.Errorf("the pause is %+v, want %d minutes; the troubles are %v", next, minutes, s.Problems())
			}
		}
		spent := s.state.get().Sent
		s.restart()
		s.ahead += time.Hour
		if got := s.Problems(); len(got.Only(health.OffsiteFailed)) != 1 || s.status().Failure.Code != Offline {
			s.t.Errorf("after three hours the troubles are %v", got)
		}
		var next wake.Next
		for range 12 {
			next = s.trade(6 * time.Hour)
		}
		if sent := s.state.get().Sent; next != wake.Pause(longestBackoff) || !slices.Equal(sent, spent) {
			s.t.Errorf("the pause is %+v, and the outage has turned the budget from %v to %v", next, spent, sent)
		}

		s.wire.isOffline.Store(false)
		back := s.now().Add(longestBackoff)
		s.wait(longestBackoff)
		s.wait(0)
		s.wantBackups(2, "after the outage")
		if made := s.opened(s.wire.Backups()[1].Body).MadeAt; made.Before(back) || s.Problems() != nil {
			s.t.Errorf("the backup is of %v, and the troubles are %v", made, s.Problems())
		}
	})
}

func TestBudgetOutlastsARestart(t *testing.T) {
	testrun.Slow(t, "makes several backups")
	inShop(t, func(s *testShop) {
		s.wait(0)
		size := s.wire.Backups()[0].Size
		check(s.spend(s.t.Context(), dailyBytes-2*size-size/10, 0, dailyBytes))
		s.opt.Settings.URL += ":9000" // another bucket, which is due at once
		s.restart()
		s.partBytes = size / 4
		s.wire.Intercept(onSecondPart(1, cut))
		s.wait(time.Hour)
		if got := s.status().Failure; got.Code != OverBudget || s.sentBytes() > dailyBytes {
			s.t.Errorf("a retry beyond the budget: %v, %d bytes", got, s.sentBytes())
		}

		requests := len(s.wire.Requests())
		s.restart()
		s.trade(-400 * day)
		s.trade(day - time.Minute)
		if waits := s.status().WaitsUntil; waits.Sub(s.now()).Round(time.Second) != time.Minute || len(s.wire.Requests()) != requests {
			s.t.Errorf("at %v it waits until %v, after %d requests", s.now(), waits, len(s.wire.Requests())-requests)
		}
		s.wait(time.Minute)
		s.wantBackups(2, "a day after the clock was set back")
	})
}

func TestABucketThatHangsHoldsNoStop(t *testing.T) {
	inShop(t, func(s *testShop) {
		s.wait(0)
		s.trade(time.Minute)
		s.wire.Intercept(hang)
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
		defer cancel()
		began := time.Now()
		s.Finish(ctx)
		if took := time.Since(began); took > leastStopWait || s.status().Failure.Code != "" || s.status().Newest.Current {
			s.t.Errorf("after %v: %+v", took, s.status())
		}
		s.wire.Intercept(nil)
		s.restart()
		s.wait(0)
		s.wantBackups(2, "at the next start")
		s.trade(time.Minute)
		s.wantBackups(2, "within the next hour")
	})
}

func TestSuspendWaitsForTheRunningUpload(t *testing.T) {
	inShop(t, func(s *testShop) {
		s.wait(0)
		s.trade(time.Minute)
		s.isUploading.Store(true)
		time.AfterFunc(time.Second, func() { s.isUploading.Store(false) })
		s.Finish(s.t.Context())
		s.wantBackups(2, "before the suspend")
	})
}

func TestWhatTheBoxLacksIsAFailure(t *testing.T) {
	inShop(t, func(s *testShop) {
		s.partBytes = 1000
		s.opt.Disk.Space = func(string) (db.Space, error) { return db.Space{Total: 1 << 30, Free: 1 << 20}, nil }
		s.wait(0)
		if got := s.status().Failure; got.Code != NoRoom {
			s.t.Errorf("on a full disk: %v", got)
		}
		check(os.Remove(s.opt.Settings.SecretFile))
		s.wait(time.Minute)
		if got := s.status().Failure; got.Code != NoSecret {
			s.t.Errorf("without the secret: %v", got)
		}
	})
}
