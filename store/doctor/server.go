package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/store/db"
	"comanda/store/db/postgres"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// doctorOnServer is Doctor for PostgreSQL. The server's pages and its disk are out of SQL's reach.
func (d *DB) doctorOnServer(ctx context.Context) ([]Check, error) {
	held := d.checkHolders(ctx, "held_tables", "tables that can't be read", postgres.SQLHeldWhole(d.objects()), LevelWrong,
		"a migration, VACUUM FULL or LOCK holds them or waits for this session, so nothing else was checked: wait, or "+endSession)
	if held.Level != LevelOK {
		return []Check{held}, ctx.Err()
	}
	return d.run(ctx, checkSettings, checkReplication, checkSessions, CheckAdmission, checkObjects, checkNeighbours, CheckTruth, CheckTickets, checkTargets, checkSources, checkReads, checkLogin, checkCentre, checkCreditMode,
		CheckImpossible, twice(checkHeartbeats), twice(checkLeases), twice(checkStops),
		checkLosses, checkEpoch, checkTasks, checkClock)
}

const endSession = "end the session with pg_terminate_backend(PID)"

const orTrust = ", or add " + postgres.TrustStorage + " to the address of a hosted service such as Neon"

// leftToStorage says of each setting that trust_storage excuses what is then taken on trust.
var leftToStorage = map[string]string{
	"fsync":            "the server's storage is trusted to keep every commit through a power cut, since the address has " + postgres.TrustStorage,
	"full_page_writes": "the server's storage is trusted to write pages whole, since the address has " + postgres.TrustStorage,
}

// serverSettings are judged as this role has them.
var serverSettings = []struct {
	name   string
	bad    []string
	level  Level
	detail string
}{
	{name: "server_version"},
	{"fsync", []string{"off"}, LevelWrong, "a power cut could lose acknowledged work, so none is taken: switch it on in postgresql.conf" + orTrust},
	{"full_page_writes", []string{"off"}, LevelWrong, "a power cut could break pages, so no work is taken: switch it on in postgresql.conf" + orTrust},
	{"synchronous_commit", []string{"off", "local", "remote_write"}, LevelWarning, "comanda switches it on for its own commits, but tickets from your programs can be lost: set it to on for the role, the database and the server"},
	{"session_replication_role", []string{"replica"}, LevelWrong, "no trigger runs for this role: reset the setting with ALTER ROLE"},
	{"autovacuum", []string{"off"}, LevelWarning, "finished tickets leave dead rows, and claims get ever slower: switch it on"},
	{"idle_in_transaction_session_timeout", []string{"0"}, LevelOK, "a transaction that is forgotten in psql can hold up all work: set this to 1min with ALTER DATABASE"},
	{"data_checksums", []string{"off"}, LevelOK, "damaged pages can go unnoticed: see pg_checksums and pg_amcheck"},
}

func checkSettings(ctx context.Context, database *DB) (all []Check) {
	trustsStorage := outbox.TrustsStorage(database.outboxDB)
	for _, s := range serverSettings {
		trusted, excused := leftToStorage[s.name]
		if excused && trustsStorage {
			s.level, s.detail = LevelOK, trusted
		}
		all = append(all, database.ask(ctx, "setting", "setting "+s.name, postgres.SQLSetting+"'"+s.name+"'", func(a db.Answer, c *Check) {
			if c.Answer = firstValue(a); slices.Contains(s.bad, c.Answer) {
				c.Level, c.Detail = s.level, s.detail
			}
		}).of(s.name))
	}
	return append(all, database.ask(ctx, "size", "size", views.SQLSize, func(a db.Answer, c *Check) {
		c.Answer, c.Detail = fmt.Sprintf("%d KiB", numberAt(a, 0)>>10), "comanda can't see the free space of the server: watch it there"
	}))
}

// numberAt is a value of the first row.
func numberAt(a db.Answer, column int) int64 {
	n, _ := a.Rows[0][column].(int64)
	return n
}

func checkReplication(ctx context.Context, database *DB) []Check {
	return []Check{database.ask(ctx, "replication", "replication", postgres.SQLReplication, func(a db.Answer, c *Check) {
		waits, connected, synchronous, hidden, absent := firstValue(a) != "", numberAt(a, 1), numberAt(a, 2), numberAt(a, 3), numberAt(a, 4)
		c.Answer = "synchronous"
		switch {
		case !waits && connected+absent == 0:
			c.Answer, c.Detail = "no standby", "with this server's disk all work since the last backup would be lost"
		case !waits && connected > 0:
			c.Level, c.Answer, c.Detail = LevelWarning, "not synchronous", "a failover can lose acknowledged work: set synchronous_standby_names"
		case waits && synchronous+hidden == 0:
			c.Level, c.Answer, c.Detail = LevelWrong, "no synchronous standby is connected", "every commit waits, and new work gets 503: start the standby, or change synchronous_standby_names and do not promote it before it has caught up"
		case absent > 0:
			c.Level, c.Answer, c.Detail = LevelWarning, "a standby is away", "an unused replication slot fills the server's disk: start its standby, or drop the slot"
		case hidden > 0:
			c.Detail = "grant this role pg_read_all_stats to see whether a connected standby is the synchronous one"
		}
	})}
}

func checkSessions(ctx context.Context, database *DB) []Check {
	warn := func(detail string) func(db.Answer, *Check) {
		return func(a db.Answer, c *Check) {
			noRow(detail)(a, c)
			if c.Level == LevelWrong {
				c.Level = LevelWarning
			}
		}
	}
	return []Check{
		database.checkHolders(ctx, "held_up", "transactions that hold up orders", postgres.SQLHeld(database.objects()), LevelWarning, "if one stays, "+endSession),
		database.ask(ctx, "idle_transactions", "idle transactions", postgres.SQLIdleTransactions, warn("they have been open and silent for over a minute: "+endSession)),
		database.ask(ctx, "old_snapshots", "old snapshots", postgres.SQLOldSnapshots, warn("dead rows can't be cleared meanwhile, so tables grow and slow down: let a pg_dump finish, and end any other")),
		database.ask(ctx, "connections", "connections", postgres.SQLConnections, func(a db.Answer, c *Check) {
			const perProcess = 13
			used, most := numberAt(a, 0), numberAt(a, 1)
			c.Answer = fmt.Sprintf("%d of %d", used, most)
			if most-used < perProcess {
				c.Level, c.Detail = LevelWarning, "too few are left for another comanda: raise max_connections"
			}
		}),
	}
}

// CheckAdmission finds a ticket of another client that stays first among the arrivals while comanda runs.
func CheckAdmission(ctx context.Context, db *DB) []Check {
	return []Check{db.checkHolders(ctx, "admission", "inserted tickets that are not taken up", postgres.SQLFirstUnadmitted, LevelWrong,
		"it can't go out, and later ones may wait behind it: end a transaction that holds its row or the write lock, or mend the error in comanda's log, which SELECT admit_tickets() in psql also shows")}
}

// checkObjects is checkSchema for a server. It compares names, not definitions.
func checkObjects(ctx context.Context, database *DB) []Check {
	return []Check{database.ask(ctx, "schema", "schema", postgres.SQLObjects, func(a db.Answer, c *Check) {
		want := database.objects()
		missing := slices.DeleteFunc(slices.Clone(want), func(name string) bool {
			return slices.ContainsFunc(a.Rows, func(row []any) bool { return row[0] == name })
		})
		c.Answer = fmt.Sprintf("%d of %d objects are there", len(want)-len(missing), len(want))
		if len(missing) > 0 {
			c.Level, c.Detail = LevelWrong, "missing, invalid, switched off or unlogged: "+strings.Join(missing, ", ")+"; make them again as a dump of a new database shows"
		}
	})}
}

// objects names what the schema's steps make. Open has read them before.
func (d *DB) objects() []string {
	steps, _ := d.Options().Steps()
	return postgres.Objects(steps)
}

func checkNeighbours(ctx context.Context, database *DB) []Check {
	return []Check{database.ask(ctx, "own_schema", "a schema of its own", postgres.SQLNeighbours(database.objects()), func(a db.Answer, c *Check) {
		if c.Answer = firstValue(a); c.Answer == "public" && a.Rows[0][1] != nil {
			c.Level, c.Answer = LevelWarning, fmt.Sprint("comanda is in public, and the database also has the table ", a.Rows[0][1])
			c.Detail = "comanda's functions can change the meaning of another program's SQL, such as json_each('{}'): give comanda its own schema, as `comanda help postgres` shows"
		}
	})}
}

func checkHeartbeats(ctx context.Context, database *DB) []Check {
	return []Check{database.ask(ctx, "heartbeats", "heartbeats", postgres.SQLHeartbeats, func(a db.Answer, c *Check) {
		var silent []string
		for _, row := range a.Rows {
			if !outbox.HolderLives(database.outboxDB, fmt.Sprint(row[0])) {
				silent = append(silent, fmt.Sprintf("%v (process %v, for %v ms)", row...))
			}
		}
		c.Answer = fmt.Sprintf("%d alive, %d silent", len(a.Rows)-len(silent), len(silent))
		if len(silent) > 0 {
			c.Level, c.Detail = LevelWarning, "dead or cut off: "+strings.Join(silent, ", ")+"; a running relay takes their tickets over"
		}
	})}
}

func checkLosses(ctx context.Context, database *DB) []Check {
	return []Check{
		database.ask(ctx, "lost_commits", "lost commits", postgres.SQLLostCommits, func(a db.Answer, c *Check) {
			c.Answer = "none is known"
			if numberAt(a, 0) > 0 {
				c.Level, c.Answer = LevelWrong, fmt.Sprint(numberAt(a, 0))
				if orders := numberAt(a, 1); orders > 0 {
					c.Answer += fmt.Sprintf(", with %d acknowledged orders", orders)
				}
				c.Detail = "keep the old primary's disk, which has them, and see `comanda help postgres`"
			}
		}),
		database.ask(ctx, "from_dump", "loaded from a dump", postgres.SQLRestored, func(a db.Answer, c *Check) {
			c.Answer = "not since the last start"
			if len(a.Rows) > 0 {
				c.Level, c.Answer, c.Detail = LevelWarning, "yes", "it does not know what was taken, sent or paid out since the dump, so the next start begins an epoch: see `comanda help postgres`"
			}
		}),
	}
}

// judgeServerClock takes the distance of the database's clock from this machine's.
func judgeServerClock(apart time.Duration) Check {
	c := Check{Code: "clock", Name: "clock", Level: LevelOK, Answer: fmt.Sprintf("the database's is %s from this machine's", apart.Abs().Round(time.Millisecond))}
	if apart.Abs() > shop.ClockSlack {
		c.Level, c.Detail = LevelWarning, "rows carry the database's time: run a time service on both machines"
	}
	return c
}
