package doctor

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// others are the permissions that private files and their directory have none of.
const others fs.FileMode = 0o077

// checkModes reports files that other users can read, and a directory in which they can list or replace them. It changes
// nothing, since the operator may have meant it so.
func (db *DB) checkModes() []Check {
	if runtime.GOOS == "windows" { // its rights are not in a mode
		return nil
	}
	paths := append(db.Paths(), engine.BallastPath(db.Path()))
	locks, _ := outbox.LockFiles(db.outboxDB) // a pattern of our own is never wrong
	var wide []string
	for _, path := range append(paths, locks...) {
		if st, err := os.Stat(path); err == nil && st.Mode().Perm()&others != 0 {
			wide = append(wide, path)
		}
	}
	dir := filepath.Dir(db.Path())
	st, err := os.Stat(dir)
	if err != nil {
		return []Check{judgeFileModes(wide), {Code: "directory_mode", Name: "directory's mode", Level: LevelWarning, Answer: err.Error()}}
	}
	return []Check{judgeFileModes(wide), judgeDirMode(dir, st.Mode())}
}

func judgeFileModes(wide []string) Check {
	c := Check{Code: "file_modes", Name: "files' modes", Level: LevelOK, Answer: "only their owner can read them"}
	if len(wide) > 0 {
		var names []string
		for _, path := range wide {
			names = append(names, filepath.Base(path))
		}
		c.Level, c.Answer = LevelWarning, "others can read or write "+strings.Join(names, ", ")
		c.Detail = "`chmod 600` each, unless you meant it so"
	}
	return c
}

func judgeDirMode(dir string, mode fs.FileMode) Check {
	c := Check{Code: "directory_mode", Name: "directory's mode", Level: LevelOK, Answer: fmt.Sprintf("%04o", mode.Perm())}
	switch perm := mode.Perm(); {
	case perm&0o022 != 0 && mode&fs.ModeSticky == 0:
		c.Level, c.Detail = LevelWarning, "others can remove or replace the file: `chmod 700 "+dir+"`"
	case perm&others != 0:
		c.Level, c.Detail = LevelWarning, "others can look around in it: `chmod 700 "+dir+"`, unless you meant it so"
	}
	return c
}
