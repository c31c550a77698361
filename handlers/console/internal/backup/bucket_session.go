package backup

import (
	"context"
	"io"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"comanda/handlers/ops/offsite"
	"comanda/handlers/ops/recovery"
	"comanda/handlers/settings/config"
)

// bucketSession is a restore from a bucket between its requests. Like the desk, a box has one at a time. Its credential and
// its recovery key are only in memory: they end with the session, after an idle hour, and at a restart.
type bucketSession struct {
	mu     sync.Mutex
	state  bucketState
	expiry *time.Timer
}

type bucketState struct {
	recoveryKey string // stays after a wrong credential, so that it is typed only once
	typed       config.Offsite
	bucket      *offsite.Bucket // nil until it has been listed
	search      offsite.Search
	download    *bucketDownload // nil unless one runs, or has ended unseen
}

const sessionIdle = time.Hour

func (s *bucketSession) get() bucketState {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

func (s *bucketSession) change(change func(*bucketState)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.state)
	if s.expiry != nil {
		s.expiry.Stop()
	}
	s.expiry = time.AfterFunc(sessionIdle, s.expire)
}

func (s *bucketSession) expire() {
	if s.get().download.isRunning() {
		s.change(func(*bucketState) {})
		return
	}
	s.end()
}

// end forgets the credential and the key, and waits for a download to be cancelled.
func (s *bucketSession) end() {
	s.mu.Lock()
	download := s.state.download
	s.state = bucketState{}
	if s.expiry != nil {
		s.expiry.Stop()
	}
	s.mu.Unlock()
	if download != nil {
		download.cancel()
		<-download.done
	}
}

// bucketDownload fetches and opens a backup in the background, since a large one takes longer than a browser waits.
type bucketDownload struct {
	version  offsite.Version
	received atomic.Int64 // bytes
	cancel   context.CancelFunc
	done     chan struct{}
	err      error // is set before done is closed
}

// beginDownload returns recovery.ErrBusy during another visitor's turn at the desk.
func beginDownload(desk *recovery.Desk, from bucketState, version offsite.Version) (*bucketDownload, error) {
	turn, err := desk.Begin()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	d := &bucketDownload{version: version, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(d.done)
		defer cancel()
		d.err = from.bucket.Download(ctx, version, func(body io.Reader) error {
			return turn.Upload(path.Base(version.Key), version.Bytes, io.TeeReader(body, d))
		})
		if d.err != nil {
			turn.End()
			return
		}
		d.err = turn.Open(ctx, from.recoveryKey)
		chosen := desk.Chosen()
		turn.End()
		if d.err == nil {
			return
		}
		if chosen != nil { // it lay in this key's folder, so no other key is worth trying
			desk.Discard(chosen.ID)
		}
	}()
	return d, nil
}

// Write counts the bytes that have arrived.
func (d *bucketDownload) Write(p []byte) (int, error) {
	d.received.Add(int64(len(p)))
	return len(p), nil
}

// isRunning is false for nil.
func (d *bucketDownload) isRunning() bool {
	if d == nil {
		return false
	}
	select {
	case <-d.done:
		return false
	default:
		return true
	}
}
