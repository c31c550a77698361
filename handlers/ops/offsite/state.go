package offsite

import (
	"context"
	"encoding/json"
	"io"
	"reflect"
	"sync"
	"sync/atomic"

	"comanda/handlers/ops/whole"
	"comanda/handlers/settings/config"
	"comanda/store/backup"
	"comanda/store/db"
)

// state is a box's record of its uploads. Its times are Unix milliseconds. It has no secret and no object's name.
type state struct {
	Bucket       string     `json:"bucket"` // with its address; the next five fields speak of it
	Last         uploaded   `json:"last"`
	Versioning   Versioning `json:"versioning"`
	Failure      Failure    `json:"failure"` // of the latest try
	FailingSince int64      `json:"failing_since"`
	IsOwed       bool       `json:"owed"` // a stop has begun an upload that did not end, so the next start does not wait

	Bytes int64  `json:"bytes"` // of the latest backup that was made, whether or not it was uploaded
	Sent  budget `json:"sent"`
}

// uploaded is the newest backup that the bucket has confirmed.
type uploaded struct {
	Origin whole.Origin `json:"origin"`
	MadeAt int64        `json:"made_at"`
	TookMS int64        `json:"took_ms"`
}

// isFailing reports whether the latest try has uploaded nothing.
func (s state) isFailing() bool { return s.Failure.Code != "" && s.Failure.Code != Flawed }

const stateSuffix = ".offsite.json"

// stateFile keeps the state beside the database, and not in it: an upload then changes nothing that the next would have to
// save, and a restore does not turn the budget back.
type stateFile struct {
	path   string
	bucket string
	disk   db.Options

	current   atomic.Pointer[state] // is read without a lock, so a disk that hangs holds no reader
	mu        sync.Mutex
	isUnsaved bool // the disk did not take current
}

func openState(path string, to config.Offsite, disk db.Options) *stateFile {
	f := &stateFile{path: path, bucket: to.URL + "/" + to.Bucket, disk: disk}
	f.current.Store(&state{Bucket: f.bucket})
	f.reload()
	return f
}

func (f *stateFile) get() state { return *f.current.Load() }

// reload takes the state from its file, which another server may have written. One that can't be read costs an upload.
func (f *stateFile) reload() {
	text, _, err := config.ReadText(f.path)
	if err != nil {
		return
	}
	var s state
	if err := json.Unmarshal(text, &s); err != nil {
		return
	}
	if s.Bucket != f.bucket {
		s = state{Bucket: f.bucket, Bytes: s.Bytes, Sent: s.Sent}
	}
	f.current.Store(&s)
}

// update saves a change. If the disk fails, it is kept in memory. change must not write into the slice Sent.
func (f *stateFile) update(ctx context.Context, change func(*state)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.isUnsaved {
		f.reload()
	}
	s := f.get()
	change(&s)
	if reflect.DeepEqual(s, f.get()) {
		return
	}
	f.current.Store(&s)
	err := backup.WriteFile(context.WithoutCancel(ctx), f.path, 0, f.disk, func(w io.Writer) error { return json.NewEncoder(w).Encode(s) })
	f.isUnsaved = err != nil
}
