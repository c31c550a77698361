package store_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/trend"
)

func TestTwoServersCountEachSampleOnce(t *testing.T) {
	t.Parallel()
	database := storetest.New(t, db.Options{})
	other, err := storetest.Open(t, database.Path(), db.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	// These take several transactions. Half of them lie ahead, as after the clock was set back.
	const samples = 2500
	storetest.Exec(t, database.Path(), fmt.Sprintf(`WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
		INSERT INTO samples (seq, at, lines) SELECT i, %d + (i %% 2) * 7200000, '0 ' || (i * 1000) || ' 1 mail' FROM n`, samples, database.Now().UnixMilli()))
	var servers sync.WaitGroup
	for _, server := range []*store.DB{database, other} {
		servers.Go(func() {
			if err := trend.RollUpAll(t.Context(), server.DB); err != nil {
				t.Error(err)
			}
		})
	}
	servers.Wait()

	for _, step := range []time.Duration{time.Minute, time.Hour} {
		var measured trend.Trend
		err := database.View(t.Context(), func(tx *outbox.Tx) (err error) {
			measured, err = trend.In(tx).Trend("mail", step, 60)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		sum := measured.Sum(0, 60)
		const p95 = samples * time.Millisecond * 95 / 100
		if sum.Total() != samples || (sum.Quantile(0.95)-p95).Abs() > p95/20 {
			t.Errorf("by %v: %d samples with a p95 of %v", step, sum.Total(), sum.Quantile(0.95))
		}
	}
}

func TestTrendsKeepTheirLatestRows(t *testing.T) {
	t.Parallel()
	db := storetest.New(t, db.Options{})
	storetest.Exec(t, db.Path(), `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 200)
		INSERT INTO samples (seq, at, lines) SELECT i, i * 3600000, '0 1 1 mail' FROM n`)
	if err := trend.RollUpAll(t.Context(), db.DB); err != nil {
		t.Fatal(err)
	}
	hours, err := db.Query(t.Context(), `SELECT count(*), max(start) / 60 FROM trends WHERE minutes = 60`)
	if err != nil {
		t.Fatal(err)
	}
	if fmt.Sprint(hours.Rows) != "[[192 200]]" {
		t.Errorf("the number of hours and the last one are %v", hours.Rows)
	}
}
