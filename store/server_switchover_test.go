package store

import (
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

// process is a server with a heartbeat. It waits for the others for so long.
func (h history) process(patience time.Duration) *DB {
	db := h.at(h.url, db.Options{BusyTimeout: patience})
	_, err := db.NewHolder(h.Context(), 1)
	noError(h.T, err)
	h.writeWith(db)
	return db
}

func TestAsynchronousPromotionNeedsEvidence(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	const brief, patient = 2 * time.Second, 30 * time.Second
	nothing := func() {}
	// A story acts before the standby is cut off. Its first result acts after that, and the second after the promotion.
	stories := map[string]struct {
		epochs string
		story  func(h history) (lost, after func())
	}{
		"all_find_their_commits": {"0", func(h history) (_, _ func()) {
			h.process(patient)
			resume := h.stall(h.process(patient))
			return nothing, resume
		}},
		"a_silent_server_may_have_lost_one": {"1", func(h history) (_, _ func()) {
			second := h.process(brief)
			h.cutOff() // so it does not see that commit
			return func() { h.writeWith(second); h.stall(second) }, nothing
		}},
		"a_dead_server_confirms_nothing": {"1", func(h history) (_, _ func()) {
			h.process(brief)
			second := h.process(brief)
			return func() { noError(h.T, second.Close()) }, nothing
		}},
		"a_command_has_lost_one": {"1", func(h history) (_, _ func()) {
			h.process(brief)
			return h.write, nothing
		}},
		"nobody_knew_of_the_standby": {"1", func(h history) (_, _ func()) {
			h.process(brief)
			table := h.name + ".server_state"
			asClient(h.T, h.primary.URL(), `LOCK `+table+`; UPDATE `+table+` SET had_standby = false; ALTER TABLE `+table+` ADD CHECK (NOT had_standby)`)
			return nothing, nothing
		}},
		"the_only_server_was_frozen": {"1", func(h history) (_, _ func()) {
			resume := h.stall(h.process(brief))
			thaw := time.After(5 * time.Second)
			return h.write, func() { <-thaw; resume() }
		}},
	}
	primary := pgtest.Server(t, "max_connections=200")
	heir := pgtest.Standby(t, primary, pglab.Async)
	var lost, after []func()
	for name, s := range stories {
		loses, then := s.story(history{t, primary.URL(heir) + "?search_path=" + name, name, primary, heir})
		lost = append(lost, loses)
		after = append(after, then)
	}
	awaitReceipt(t, primary, heir)
	heir.Link.Hold()
	for _, loses := range lost {
		loses()
	}
	primary.Kill()
	noError(t, heir.Promote(t.Context()))
	for _, then := range after {
		then()
	}
	for name, s := range stories {
		history{T: t, name: name, heir: heir}.settled()
		got, err := pglab.Ask(t.Context(), heir.URL(), `SELECT count(*) FROM `+name+`.epochs`)
		noError(t, err)
		if got != s.epochs {
			t.Errorf("%s: %s epochs, want %s", name, got, s.epochs)
		}
	}
}

// Otherwise a relay could start, send and be lost between two polls of the process that vouches for the promotion.
func TestNewcomerWaitsUntilItIsSeen(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	primary := pgtest.Server(t)
	pgtest.Standby(t, primary, pglab.Async)
	h := history{T: t, url: primary.URL()}
	h.stall(h.process(time.Second))
	newcomer := h.at(h.url, db.Options{})
	holder, err := newcomer.NewHolder(t.Context(), 1)
	noError(t, err)
	arrive := func() {
		_, err := newcomer.Arrive(t.Context(), holder)
		noError(t, err)
	}
	for name, act := range map[string]func(){"a process": arrive, "a command": h.write} {
		began := time.Now()
		act()
		if time.Since(began) < 4*time.Second {
			t.Errorf("%s goes on while a process that has not seen it could still vouch", name)
		}
	}
}

func awaitReceipt(t *testing.T, primary, standby *pglab.Server) {
	point, err := pglab.Ask(t.Context(), primary.URL(), `SELECT pg_current_wal_flush_lsn()`)
	noError(t, err)
	noError(t, standby.Await(t.Context(), `SELECT pg_last_wal_receive_lsn() >= '`+point+`'`))
}

// pg_upgrade begins no epoch, and hides neither a loaded dump nor a promotion that no process has seen.
func TestServerUpgradeIsNoRestore(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	primary := pgtest.Server(t)
	server := pgtest.Standby(t, primary, pglab.Async)
	in := func(schema string) string { return primary.URL(server) + "?search_path=" + schema }
	start := func(schema string, epochs int64) *DB {
		t.Helper()
		db := open(t, in(schema), db.Options{Readers: 1})
		_, err := db.MoveIn(t.Context(), nil, "", false)
		noError(t, err)
		wantNumber(t, db, epochs, `SELECT count(*) FROM epochs`)
		return db
	}
	noError(t, start("promoted", 0).Close())
	awaitReceipt(t, primary, server)
	primary.Kill()
	noError(t, server.Promote(t.Context()))

	noError(t, start("stopped", 0).Close())
	noError(t, start("loaded", 0).Close())
	running := start("running", 0)
	history{T: t}.writeWith(running)
	dump := filepath.Join(t.TempDir(), "monday.dump")
	runTool(t, "pg_dump", "--format=custom", "--schema=loaded", "--file", dump, server.URL())
	asClient(t, server.URL(), `DROP SCHEMA loaded CASCADE`)
	runTool(t, "pg_restore", "--single-transaction", "--dbname", server.URL(), dump)

	noError(t, server.Upgrade(t.Context()))
	history{T: t}.writeWith(running)
	for schema, epochs := range map[string]int64{"stopped": 0, "running": 0, "loaded": 1, "promoted": 1} {
		t.Log(schema)
		start(schema, epochs)
	}
}

func runTool(t *testing.T, name string, args ...string) {
	t.Helper()
	programs, err := pglab.Programs()
	noError(t, err)
	out, err := exec.CommandContext(t.Context(), filepath.Join(programs, name), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", name, err, out)
	}
}
