package wake

import (
	"runtime"

	"github.com/fsnotify/fsnotify"
)

// fileWatch is the one inotify instance of a Runner, since a user has few. It watches the files themselves: their
// directory may hold a busy database.
type fileWatch struct{ *fsnotify.Watcher }

// watch reports whether a change of the files that now lie at the paths will be reported. A file that is replaced
// reports its own removal. A link that is pointed elsewhere reports nothing, which is left to the safety nets.
func (r *Runner) watch(paths []string) bool {
	if len(paths) == 0 {
		return true
	}
	w := r.fileWatch()
	for _, path := range paths {
		if w == nil || w.Add(path) != nil {
			return false
		}
	}
	return true
}

// fileWatch is nil where files can't be watched.
func (r *Runner) fileWatch() *fileWatch {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.files != nil || !r.opt.Inotify || runtime.GOOS != "linux" {
		return r.files
	}
	w, err := fsnotify.NewWatcher()
	if err != nil {
		return nil
	}
	r.files = &fileWatch{w}
	go func() {
		for open := true; open; r.raise(File) {
			select {
			case _, open = <-w.Events:
			case _, open = <-w.Errors: // the kernel's queue overflowed
			}
		}
	}()
	return r.files
}

func (w *fileWatch) close() {
	if w != nil {
		go w.Close() // it waits for the reader of events, which may wait for the Runner's lock
	}
}
