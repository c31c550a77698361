package db

// Standby has fn join the next group that calls InviteStandby, as its last member. It joins once. If it fails, the others
// are committed without it, as in any group. A later Standby replaces an earlier one.
//
// end withdraws fn, or waits for its commit if it has begun. After false its writes may still be on disk, as after
// ErrUnknownOutcome.
func (db *DB) Standby(fn func(*Tx) error) (end func() (committed bool)) {
	m := &member{fn: fn, done: make(chan error, 1)}
	db.standby.Store(m)
	return func() bool { return !m.state.CompareAndSwap(waiting, withdrawn) && <-m.done == nil }
}

// InviteStandby lets the function of Standby join this transaction.
func (tx *Tx) InviteStandby() { tx.invited = true }

func (db *DB) withStandby(tx *Tx, group []*member) []*member {
	if m := db.standby.Load(); tx.invited && m != nil && m.state.CompareAndSwap(waiting, started) {
		return append(group, m)
	}
	return group
}
