package postgres

// The queries of the doctor and the metrics. Any role may run them; one without pg_read_all_stats reads NULL for the
// state and the times of other roles' sessions. None reads a session's query, which may hold a secret.
const (
	// SQLSetting lacks a setting's quoted name. It reads the value with which this role's sessions begin.
	SQLSetting = `SELECT reset_val FROM pg_settings WHERE name = `

	// SQLReplication has the names of the synchronous standbys, and counts the standbys that are connected, synchronous,
	// hidden from this role, and absent from their slots.
	SQLReplication = `SELECT current_setting('synchronous_standby_names'), count(*), count(*) FILTER (WHERE sync_state IN ('sync', 'quorum')),
	count(*) FILTER (WHERE sync_state IS NULL), (SELECT count(*) FROM pg_replication_slots WHERE NOT active) FROM pg_stat_replication`

	// SQLConnections has the numbers of used and of allowed connections.
	SQLConnections = `SELECT sum(numbackends), current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int FROM pg_stat_database`

	// SQLOldSnapshots lists the holders of snapshots that keep many dead rows from being cleared.
	SQLOldSnapshots = `SELECT holder, behind || ' transactions old' FROM (` + snapshots + `) AS s WHERE behind > 10000 ORDER BY behind DESC`

	// SQLIdleTransactions lists sessions that have left a transaction open.
	SQLIdleTransactions = `SELECT ` + sessionName + ` FROM pg_stat_activity
	WHERE datname = current_database() AND state LIKE 'idle in transaction%' AND state_change < now() - interval '1 minute'`

	// SQLHeld lists the sessions that write or lock in comanda's tables, without comanda's own short transactions.
	SQLHeld = ourLocks + ` AND mode NOT IN ('AccessShareLock', 'ShareUpdateExclusiveLock')
	AND (application_name <> current_setting('application_name') OR xact_start < now() - interval '5 seconds')`

	// SQLHeldWhole lists the sessions that keep readers from a table too.
	SQLHeldWhole = ourLocks + ` AND mode = 'AccessExclusiveLock'`

	// SQLHeartbeats has each process's holder, its id, and the milliseconds since its last beat.
	SQLHeartbeats = `SELECT holder, pid, now_ms() - beat_at FROM heartbeats ORDER BY holder`

	// SQLLostCommits counts the acknowledged commits and orders that a failover has lost.
	SQLLostCommits = `SELECT coalesce(sum(commits), 0), coalesce(sum(orders), 0) FROM lost_commits`

	// SQLGauges has the fields of store.ServerMetrics.
	SQLGauges = `SELECT (SELECT count(*) FROM heartbeats), (SELECT count(*) FROM pg_stat_replication), current_setting('synchronous_standby_names') <> '',
	(SELECT coalesce(max(behind), 0) FROM (` + snapshots + `) AS s), (SELECT coalesce(sum(orders), 0) FROM lost_commits)`

	// SQLRestored finds a row if the tables were loaded from a dump, until SQLNoteRestored.
	SQLRestored     = `SELECT 1 FROM server_state WHERE origin <> tables_origin()`
	SQLNoteRestored = `UPDATE server_state SET origin = DEFAULT`
)

const (
	ourSchema   = `(SELECT oid FROM pg_namespace WHERE nspname = current_schema())`
	sessionName = `concat('pid ', pid, ' (', usename, ', ', application_name, ')')`
	ourLocks    = `SELECT DISTINCT ` + sessionName + ` FROM pg_locks JOIN pg_stat_activity USING (pid) JOIN pg_class ON oid = relation
	WHERE granted AND usename IS NOT NULL AND datname = current_database() AND relnamespace = ` + ourSchema
	snapshots = `SELECT ` + sessionName + ` AS holder, greatest(age(backend_xmin), age(backend_xid)) AS behind FROM pg_stat_activity
		WHERE usename IS NOT NULL AND (datname IS NULL OR datname = current_database() OR backend_xid IS NOT NULL)
	UNION ALL SELECT 'slot ' || slot_name, age(xmin) FROM pg_replication_slots
	UNION ALL SELECT 'prepared transaction ' || gid, age(transaction) FROM pg_prepared_xacts`
)
