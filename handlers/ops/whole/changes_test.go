package whole

import (
	"testing"
	"time"

	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// asApplication runs statements on a connection of its own.
func (s *stickShop) asApplication(statements string) {
	client := storetest.Client(s.t, s.box.db)
	defer client.Close()
	must(client.Exec(statements))
}

// scheduleWrites reports whether the schedule's next turn makes a backup.
func (s *stickShop) scheduleWrites(why wake.Cause) bool {
	before := s.newest()
	s.now = s.now.Add(MostLost)
	s.turn(s.t.Context(), why)
	s.fails(nil)
	return s.newest() != before
}

func TestApplicationTablesAreTrade(t *testing.T) {
	testrun.Slow(t, "makes many backups")
	s, ctx := newStickShop(t).withStick(), t.Context()
	if tables := s.note.Load().Tables; tables != "" {
		t.Fatalf("a table of comanda's counts as an application's: %s", tables)
	}
	for _, c := range []struct {
		statements string
		isTrade    bool
	}{
		{`CREATE TABLE "it's ""mine""" (a, at DATETIME, twice AS (a || a)); CREATE TABLE notes (a, b)`, true},
		{`INSERT INTO "it's ""mine""" VALUES (1.5, '2030-01-01 10:00:00')`, true},
		{`UPDATE "it's ""mine""" SET at = '2030-01-01T10:00:00Z'`, true},
		{`INSERT INTO notes VALUES ('ab', 'c')`, true},
		{`UPDATE notes SET a = 'a', b = 'bc'`, true},
		{`UPDATE notes SET a = a; ANALYZE notes`, false},
		{`CREATE TABLE _litestream_seq (seq); INSERT INTO _litestream_seq VALUES (1)`, false},
	} {
		s.asApplication(c.statements)
		if s.scheduleWrites(wake.Others) != c.isTrade {
			t.Errorf("%s: want a backup to be %t", c.statements, c.isTrade)
		}
	}

	s.start()
	if s.scheduleWrites(wake.Start) || s.SaveAtStop(ctx).Outcome != "" {
		t.Error("a restart counts as a change")
	}
	s.stop()
	s.asApplication(`DELETE FROM notes`)
	s.start()
	if !s.scheduleWrites(wake.Start) {
		t.Error("a change while comanda was off is not saved")
	}

	s.asApplication(`INSERT INTO notes VALUES (NULL, x'00')`)
	s.now = s.now.Add(time.Minute)
	s.turn(ctx, wake.Others)
	check(s.Keeper.db.View(ctx, func(tx *outbox.Tx) error {
		if must(s.Status(tx)).Newest.Current {
			t.Error("the page says that nothing has changed")
		}
		return nil
	}))
	s.start()
	if stop := s.SaveAtStop(ctx); stop.Outcome != StopSaved {
		t.Errorf("the stop has %+v", stop)
	}
}
