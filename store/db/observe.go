package db

import "sync/atomic"

// statementObserver is nil in the program.
var statementObserver atomic.Pointer[func(path, text string)]

// ObserveStatements has every database of this process tell fn, when it closes, which statements its transactions have run.
// It is for tests, which can't reach the options of a database that a command opens.
func ObserveStatements(fn func(path, text string)) { statementObserver.Store(&fn) }

func (db *DB) reportStatements() {
	observe := statementObserver.Load()
	if observe == nil {
		return
	}
	for _, c := range db.conns {
		for text := range c.prepared {
			(*observe)(db.path, text)
		}
	}
	if db.writer.direct != nil {
		for text := range db.writer.direct.prepared {
			(*observe)(db.path, text)
		}
	}
}
