package secret

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"comanda/store/wake"
)

// Watcher brings the content of files into force whenever it changes. Content that can't be read or used changes nothing,
// and is logged once. A Watcher must not be copied.
type Watcher struct {
	Read    func() ([][]byte, error) // one text a file
	Take    func([][]byte) error     // brings the texts into force; its errors quote none of them
	InForce [][]byte                 // the texts that Take took last

	OnChange func() // is called once other texts are in force; may be nil

	Paths   []string // of the files; without them they are read each second
	Setting string   // names the setting in the log
	Private string   // the path of the file that other users should not be able to read
	Says    Messages

	failure string                // of the last reading, or ""
	logged  atomic.Pointer[error] // the failure that was logged
}

// Messages are a Watcher's lines in the log.
type Messages struct {
	Changed, Refused, AsBefore string
	Exposed                    string // other users can read the private file
}

// Watch reads the files again when they change, until ctx ends. It runs on the wake.Runner of ctx, if that has one.
func (w *Watcher) Watch(ctx context.Context, log *slog.Logger) {
	w.WarnIfOpen(log)
	wake.From(ctx).Run(ctx, wake.Job{Files: w.Paths, AtClockChecks: true, Do: func(context.Context, wake.Cause) wake.Next {
		w.Reread(log)
		if w.failure != "" || len(w.Paths) == 0 {
			return wake.Poll(time.Second).NotBefore(time.Second)
		}
		return wake.Asleep()
	}})
}

// Reread reads the files once, and brings them into force if they have changed.
func (w *Watcher) Reread(log *slog.Logger) {
	texts, err := w.Read()
	changed := err == nil && !slices.EqualFunc(texts, w.InForce, bytes.Equal)
	if changed {
		err = w.Take(texts)
	}
	if err != nil {
		w.complain(log, err)
		return
	}
	w.InForce, w.failure = texts, ""
	switch troubled := w.logged.Swap(nil) != nil; {
	case changed:
		log.Info(w.Says.Changed, "setting", w.Setting)
		w.WarnIfOpen(log)
		if w.OnChange != nil {
			w.OnChange()
		}
	case troubled:
		log.Info(w.Says.AsBefore, "setting", w.Setting)
	}
}

func (w *Watcher) complain(log *slog.Logger, err error) {
	why := err.Error()
	halfReplaced := len(w.InForce) > 1 && w.failure != why // one file may be new and the other not yet
	w.failure = why
	if !halfReplaced && w.Why() != why {
		w.logged.Store(&err)
		log.Warn(w.Says.Refused, "setting", w.Setting, "error", why)
	}
}

// Err is why the files' content is not in force, or nil if it is.
func (w *Watcher) Err() error {
	if err := w.logged.Load(); err != nil {
		return *err
	}
	return nil
}

// Why is the text of Err, or "".
func (w *Watcher) Why() string {
	if err := w.Err(); err != nil {
		return err.Error()
	}
	return ""
}

// WarnIfOpen warns of a private file that others can read. It does not refuse, since containers often mount secrets so.
func (w *Watcher) WarnIfOpen(log *slog.Logger) {
	mode, fix, err := exposure(w.Private)
	if err != nil {
		return
	}
	if mode&0o077 == 0 {
		return
	}
	message := w.Says.Exposed
	if fix != "" { // this system has no chmod
		message = "other users of this machine may read a private file: " + fix
	}
	log.Warn(message, "setting", w.Setting, "file", w.Private, "mode", mode.Perm().String())
}
