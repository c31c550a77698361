package postgres

import "strings"

// The queries of the doctor and the metrics. Any role may run them; one without pg_read_all_stats reads NULL for the
// state and the times of other roles' sessions. None reads a session's query, which may hold a secret.
const (
	// SQLSetting lacks a setting's quoted name. It reads the value with which this role's sessions begin.
	SQLSetting = `SELECT reset_val FROM pg_settings WHERE name = `

	// SQLReplication has the names of the synchronous standbys, and counts the standbys that are connected, synchronous,
	// hidden from this role, and absent from their slots.
	SQLReplication = `SELECT current_setting('synchronous_standby_names'), count(*) FILTER (WHERE application_name <> 'pg_basebackup'
		AND pid NOT IN (SELECT active_pid FROM pg_replication_slots WHERE active AND slot_type = 'logical')), count(*) FILTER (WHERE sync_state IN ('sync', 'quorum')),
	count(*) FILTER (WHERE sync_state IS NULL), (SELECT count(*) FROM pg_replication_slots WHERE NOT active) FROM pg_stat_replication`

	// SQLConnections has the numbers of used and of allowed connections.
	SQLConnections = `SELECT sum(numbackends), current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int FROM pg_stat_database`

	// SQLOldSnapshots lists the holders of snapshots that keep many dead rows from being cleared. A busy server gets
	// that far ahead of any query in seconds.
	SQLOldSnapshots = `SELECT holder, behind || ' transactions old' FROM (` + snapshots + `) AS s WHERE behind > 10000
	AND coalesce(xact_start < now() - interval '1 minute', true) ORDER BY behind DESC`

	// SQLIdleTransactions lists sessions that have left a transaction open.
	SQLIdleTransactions = `SELECT ` + sessionName + ` FROM pg_stat_activity
	WHERE datname = current_database() AND state LIKE 'idle in transaction%' AND state_change < now() - interval '1 minute'`

	// SQLHeartbeats has each process's holder, its id, and the milliseconds since its last beat.
	SQLHeartbeats = `SELECT holder, pid, now_ms() - beat_at FROM heartbeats ORDER BY holder`

	// SQLLostCommits counts the acknowledged commits and orders that a failover has lost.
	SQLLostCommits = `SELECT coalesce(sum(commits), 0), coalesce(sum(orders), 0) FROM lost_commits`

	// SQLGauges has the fields of views.ServerMetrics.
	SQLGauges = `SELECT (SELECT count(*) FROM heartbeats), (SELECT count(*) FROM pg_stat_replication), current_setting('synchronous_standby_names') <> '',
	(SELECT coalesce(max(behind), 0) FROM (` + snapshots + `) AS s), (SELECT coalesce(sum(orders), 0) FROM lost_commits)`

	// SQLRestored finds a row if the tables were loaded from a dump, until SQLNoteRestored.
	SQLRestored     = `SELECT 1 FROM server_state WHERE origin <> tables_origin()`
	SQLNoteRestored = `UPDATE server_state SET origin = DEFAULT`
)

const (
	ourSchema   = `(SELECT oid FROM pg_namespace WHERE nspname = current_schema())`
	sessionName = `concat('pid ', pid, ' (', usename, ', ', application_name, ')')`
	snapshots   = `SELECT ` + sessionName + ` AS holder, greatest(age(backend_xmin), age(backend_xid)) AS behind, xact_start FROM pg_stat_activity
		WHERE usename IS NOT NULL AND (datname IS NULL OR datname = current_database() OR backend_xid IS NOT NULL)
	UNION ALL SELECT 'slot ' || slot_name, age(xmin), NULL FROM pg_replication_slots
	UNION ALL SELECT 'prepared transaction ' || gid, age(transaction), prepared FROM pg_prepared_xacts`
)

// SQLHeld lists the sessions, with their transactions, that keep comanda from writing. One that only waits for another is
// left out, and the end of its chain is listed. objects is the result of Objects.
func SQLHeld(objects []string) string {
	return holders(objects, `mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
		OR relname = 'writer' AND mode IN ('RowShareLock', 'RowExclusiveLock')`)
}

// SQLHeldWhole is SQLHeld for those that keep readers from a table too.
func SQLHeldWhole(objects []string) string { return holders(objects, `mode = 'AccessExclusiveLock'`) }

// A lock that is only waited for stops the sessions behind it too. A prepared transaction has the pid 0.
func holders(objects []string, lock string) string {
	return `WITH RECURSIVE locks AS MATERIALIZED (SELECT coalesce(pid, 0) AS pid, virtualtransaction, locktype, database, relation, mode FROM pg_locks),
	chain (pid) AS (SELECT pid FROM locks JOIN pg_class ON oid = relation WHERE locktype = 'relation' AND (` + lock + `)
		AND database = (SELECT oid FROM pg_database WHERE datname = current_database()) AND ` + isOurTable(objects) + `
	UNION SELECT unnest(pg_blocking_pids(pid)) FROM chain)
	SELECT DISTINCT CASE pid WHEN 0 THEN 'a prepared transaction (see pg_prepared_xacts)' ELSE ` + sessionName + ` END, virtualtransaction
	FROM chain JOIN locks USING (pid) LEFT JOIN pg_stat_activity USING (pid) WHERE pg_blocking_pids(pid) = '{}'`
}

// SQLNeighbours has comanda's schema, and a table of another program in this database.
func SQLNeighbours(objects []string) string {
	return `SELECT current_schema(), min(oid::regclass::text) FROM pg_class AS c WHERE relkind IN ('r', 'p') AND relpersistence = 'p' AND NOT (` + isOurTable(objects) + `)
	AND relnamespace NOT IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace) AND ` + ofNoExtension
}

// isOurTable is a condition on pg_class. An application may have tables in the same schema.
func isOurTable(objects []string) string {
	var names []string
	for _, object := range objects {
		if name, is := strings.CutPrefix(object, "table "); is {
			names = append(names, name)
		}
	}
	return `relnamespace = ` + ourSchema + ` AND relname = ANY ('{` + strings.Join(names, ",") + `}')`
}
