package appdb

import (
	"errors"
	"os"
	"sync"

	"comanda/store/appdb/apptable"
	"comanda/store/db"
)

// claimState is a reader's part in keeping other databases from the application's file. Commands that only read have none.
type claimState struct {
	sync.Mutex
	held      *apptable.Claim // or nil
	isClosed  bool
	hasWarned bool
}

var errClosed = errors.New("this process has stopped reading it")

// claim has this process hold the claim of the source's file, and of no other. It precedes a start, and each page.
func (r *Reader) claim(s source) error {
	c := &r.claimed
	c.Lock()
	defer c.Unlock()
	if c.isClosed {
		return errClosed
	}
	isFile := s.isAttached() && s.path != apptable.InMemory && s.path != db.HiddenURL
	if isFile && c.held != nil && c.held.Covers(s.path) {
		return nil
	}
	c.release()
	if !isFile || r.lacksPool(s) {
		return nil
	}
	var err error
	c.held, err = apptable.NewClaim(s.path, r.db.Path())
	if err == nil {
		return nil
	}
	if _, isTaken := errors.AsType[*apptable.TakenError](err); isTaken {
		return err
	}
	// A sandbox without a place for locks can't see another server either, so it is like a container. A read tells of a missing folder.
	lacksFolder := errors.Is(err, os.ErrNotExist)
	if !lacksFolder && !c.hasWarned {
		c.hasWarned = true
		r.log.Warn("a server of another database can't be kept from the application's file", "app_db", s.path, "error", err)
	}
	return nil
}

func (c *claimState) release() {
	if c.held != nil {
		c.held.Release()
		c.held = nil
	}
}

// Close ends the reads, and leaves the application's file to other databases.
func (r *Reader) Close() {
	pooledReaders.CompareAndDelete(r.db, r)
	r.claimed.Lock()
	defer r.claimed.Unlock()
	r.claimed.release()
	r.claimed.isClosed = true
}
