package queue

import (
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
)

func TestWriterPausesForItsFunctionsAndNoLonger(t *testing.T) {
	for functionTakes, want := range map[time.Duration]time.Duration{time.Millisecond: time.Millisecond, time.Hour: longestPause} {
		synctest.Test(t, func(t *testing.T) {
			w := &writerPause{db: storetest.New(t, db.Options{})}
			began := time.Now()
			leaveFirst := w.join(t.Context())
			leaveSecond := w.join(t.Context())
			leaveFirst()
			time.AfterFunc(functionTakes, leaveSecond)
			err := w.db.Update(t.Context(), func(*outbox.Tx) error { return nil })
			if err != nil {
				t.Fatal(err)
			}
			took := time.Since(began)
			if took != want {
				t.Errorf("beside a function of %v, a commit has waited for %v", functionTakes, took)
			}
		})
	}
}
