package winapp

import (
	"bytes"
	"io"
	"os"
	"runtime/debug"
	"sync"

	"comanda/store/platform"
)

const maxLogBytes = 10 << 20

// logFile is a log of bounded size, with one older file beside it. It also receives the trace of a crash. A write that fails
// is lost, and stops nothing: a shop with a full disk still needs its recovery page.
type logFile struct {
	path  string
	limit int64

	mu   sync.Mutex
	file *os.File // nil until a write has opened it
	size int64
	last string
}

func newLog(path string) *logFile { return &logFile{path: path, limit: maxLogBytes} }

func (l *logFile) Write(lines []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last = lastLine(lines)
	if err := l.open(); err != nil {
		return 0, err
	}
	if l.size+int64(len(lines)) > l.limit {
		if err := l.rotate(); err != nil {
			return 0, err
		}
	}
	n, err := l.file.Write(lines)
	l.size += int64(n)
	return n, err
}

func (l *logFile) open() error {
	if l.file != nil {
		return nil
	}
	f, err := platform.CreatePrivate(l.path) // the log has the one-time code
	if err != nil {
		f, err = os.OpenFile(l.path, os.O_WRONLY, 0)
	}
	if err != nil {
		return err
	}
	l.size, err = f.Seek(0, io.SeekEnd)
	if err != nil {
		_ = f.Close()
		return err
	}
	l.file = f
	_ = debug.SetCrashOutput(f, debug.CrashOptions{}) // the log works without it
	return nil
}

func (l *logFile) rotate() error {
	l.closeFile()
	if err := platform.RenameAndSync(l.path, l.path+".1"); err != nil { // a viewer has one of the two open
		if err := os.Truncate(l.path, 0); err != nil {
			return err
		}
	}
	return l.open()
}

func (l *logFile) closeFile() {
	if l.file == nil {
		return
	}
	_ = debug.SetCrashOutput(nil, debug.CrashOptions{}) // it holds a second handle
	_ = l.file.Close()
	l.file = nil
}

// finish closes the log and returns its last line, even if that could not be written.
func (l *logFile) finish() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closeFile()
	return l.last
}

func lastLine(text []byte) string {
	text = bytes.TrimSpace(text)
	return string(text[bytes.LastIndexByte(text, '\n')+1:])
}

// logSize is 0 for a log that is missing or that this user can't see.
func logSize(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// lastLogged is the last line of another process's log, or "" if this user can't read it.
func lastLogged(path string) string {
	text, _ := os.ReadFile(path)
	return lastLine(text)
}
