// Package move takes a shop from a file to PostgreSQL, or back. The target gets the same rows, ids, sequence numbers and
// bytes, or no comanda opens it.
//
// A side with the table move_progress is closed. The steps, each committed before the next:
//
//	                                    source    target
//	1  check both sides                 open      empty
//	2  close the target                 open      filling
//	3  close the source                 leaving   filling
//	4  copy, a page a transaction       leaving   filling
//	5  compare digests and invariants   leaving   filling
//	6  seal the source                  left      filling
//	7  open the target                  left      open
//
// Only a source that has left under the target's id opens that target, so the shop is never open twice. From every row
// Run goes on to the last, and from all but the last GiveUp opens the source again (TestKilledAnywhere).
//
// A move to another schema of the same database is one transaction instead (schema.go). Otherwise one side is a file,
// and the move locks it for the whole run. That keeps out other programs and a second move.
//
// # For operators
//
//   - If the move lists rows that PostgreSQL can't store, such as invalid UTF-8, correct each with sqlite3, as in UPDATE
//     attempts SET detail = 'unreadable' WHERE id = 7.
//   - To take comanda out of public, name the same database twice, the second time with search_path=comanda.
package move
