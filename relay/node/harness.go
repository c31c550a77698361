package node

import "database/sql"

// Harness lets the test kit drive the queue of an appliance.
type Harness struct {
	SQLite *sql.DB // the kit closes it
	Drain  func()  // does all work that is due

	// Node is set by each start. All queues of a harness use the newest, so a test's handles outlast a crash.
	Node *Node
}
