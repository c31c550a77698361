package dev

import (
	"bytes"
	"time"

	"comanda/store/wake"
)

const watchEvery = 200 * time.Millisecond

// watch takes up a text of the settings once two looks have found it, since an editor may be in the middle of saving.
func (f *front) watch() {
	var seen []byte
	for wake.Sleep(f.life, watchEvery) == nil {
		select {
		case f.turn <- struct{}{}:
		case <-f.life.Done():
			return
		}
		text, err := f.readText()
		if bytes.Equal(text, seen) {
			f.follow(text, err)
		}
		seen = text
		if s := f.current.Load(); s.admit() {
			s.deliverEvents() // a debit ends by the clock
			if s.sandbox.firstRows != areDecided {
				_, _ = s.decideFirstRows() // the next look tries again, and an advance reports the error
			}
			s.busy.Done()
		}
		<-f.turn
	}
}

// follow takes the results of readText. Settings that can't be read are read again at each call, since a file that they name may come.
func (f *front) follow(text []byte, err error) {
	if err == nil && bytes.Equal(text, f.tried) {
		f.noteFault(f.current.Load().settings.whyOutdated)
		return
	}
	var read safeSettings
	if err == nil {
		read, err = f.readSettings(text)
	}
	if err != nil {
		f.noteFault(err)
		return
	}
	f.tried = text
	err = f.replace(func(old *server) (*server, error) {
		next, err := f.start(old.sandbox, read)
		if err == nil {
			f.log.Info("the changed settings are in force", "file", f.config.Settings)
			return next, nil
		}
		kept := old.settings
		kept.whyOutdated = err
		return f.start(old.sandbox, kept)
	})
	if err == nil {
		f.noteFault(f.current.Load().settings.whyOutdated)
	}
}

// noteFault takes nil if the file's settings are in force.
func (f *front) noteFault(err error) {
	if err == nil {
		f.fault = ""
		return
	}
	if err.Error() != f.fault {
		f.fault = err.Error()
		f.log.Error("the settings have a fault, so the last good ones stay in force", "error", err)
	}
}
