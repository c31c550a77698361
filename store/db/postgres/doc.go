// Package postgres is package db's side of a PostgreSQL server. It alone opens a shop's connections to one.
//
// It keeps SQLite's rule of one writer at a time: a write begins by taking the write lock, and ends by appending a row to
// commits. An optimistic transaction does all that in one round trip. Only plain work shares the lock.
//
// # The files, in reading order
//
//  1. A transaction: write.go and read.go, and errors.go for the kinds of failures.
//  2. An optimistic one: optimistic.go records its statements, and optimistic_batch.go rehearses and commits them.
//     plain.go commits plain work, and finds out what became of it.
//  3. A session: conn.go, with address.go for the URL and the login, and values.go for arguments, results and the dialect.
//     driver.go puts it behind database/sql, plans.go renews its plans, and together.go lets callers share round trips.
//  4. A start: server.go checks the server, migrate.go applies the steps, and schema.go finds the schema and lists its
//     objects. remake.go recreates tables that were loaded without rows, and relocate.go moves them to another schema.
//  5. What a file gets from its machine: clock.go stands in for the boot clock, heartbeat.go for lock files, failover.go for
//     the witness line, and arrivals.go for inotify.
//
// checks.go has the queries of the doctor and the metrics. dev_outbox.go has the table that `comanda dev` keeps in an
// application's database.
//
// # Plans
//
// On PostgreSQL a session keeps its plans, and one that was made for a nearly empty table may read all of it later. So a
// heartbeat that follows a commit reads the sizes of the tables, and every session plans anew once one has doubled
// (plans.go). Before release 18, a sequential scan of even a tiny table makes all plans of its
// statement seem equally good, so such a table needs an index condition too (epochByKey). A list in an argument becomes an
// array (postgres.Text), an UPDATE with values for each row has no join (db.OfOwnRow), and db.Sorted keeps ORDER BY id
// from walking the primary key.
//
// # An application's ticket
//
// Its INSERT takes no lock and no sequence number. At COMMIT a deferred trigger appends its id to arrivals, which gives the
// order of commits. The poll for other processes' commits then calls admit_tickets(), one statement that takes the write lock
// for up to 500 tickets. It numbers them, lowers the floors, puts them in line and marks their orders for the index. Any but a
// plain claim passes over a ticket until then, and a follower finds it in arrivals, since its id may be old (TestLateCommitIsFollowed). A
// role that may not take the write lock is refused every change that needs it, by a trigger that names the cause
// (TestRoleWithRightsOnOutboxAlone).
//
// The poll comes every 75 ms, and at once when the bell rings (arrivals.go). The same trigger draws
// a number from the sequence arrivals_bell, and notifies with the ticket's type if that is 1. A sleeping lane of that type
// then claims it as plain work, which gives it its number (store/outbox/plain_claim.go), and the poll follows later. A relay
// listens on a session of its own, and sets the sequence to 0 after a rest without arrivals, which lasts 10 to 75 ms. So a busy
// application does not notify. The bell is only a hint. When a poll or a probe finds a ticket that it did not announce, it is
// armed again. No object that the trigger uses is unlogged, since a promoted standby may be unable to read one
// (TestApplicationUsesNoUnloggedObject).
//
// After 10 s without work the poll slows to once a second, but only while notifications are known to arrive. A listener that
// has had none for 5 s sends itself a probe through another session. If that does not arrive, the session is replaced and the
// fast poll returns (TestFastPollReturnsWhenTheListenerIsCutOff). comanda's own commits ring no bell, but the first one with work
// after a pause is announced on the same channel (announceWork). With max_prepared_transactions above 0 only a plain COMMIT rings.
//
// The outbox's pages are filled by half (fillfactor), so that an admission writes to no index. A ticket's request takes up that
// room later.
//
// Admission looks at the first 500 arrivals, at the same cost on tables of any size (TestAdmissionDoesNotGrow). After a full
// batch it pauses for as long as that took, so claims and orders come in between. While another transaction holds all of them,
// or the first of their one aggregate, later ones wait for its end. After an error that may be one row's (is_row_fault), it
// takes them one by one, and sends each that fails to review (TestUnadmittedTicketsStopNoOthers). So does a start at which an
// effect becomes ordered. A lock, a full disk or a missing right parks nothing, and the doctor names an arrival that stays
// first. A row that refuses even review is left to the claims, as a bad row.
//
// A write waits 20 ms for a row or a key that another client's open transaction holds. Then that member alone gets ErrBusy, and
// a claim skips the ticket (db.ErrHeld), with all the held ones among the next 1,000 (package outbox). Of a ticket that is held
// during its send, the relay writes only the reply and goes on. A later claim settles it by that reply, at the latest on the
// first tick of --schedule after its pause. Only a lock on a whole table is awaited longer. A session of comanda's that has the
// write lock and only half of its batch is ended by the next process that waits in vain (TestHalfSentOptimisticTxLosesTheLock).
//
// # URLs
//
// Each session has one schema as its search_path: the URL's, or the one that schema.go finds.
// DB.Path is a server's URL without its secrets, and opens nothing. Print a value of --db only through Redact.
// store/move/doc.go describes a move between SQLite and PostgreSQL.
package postgres
