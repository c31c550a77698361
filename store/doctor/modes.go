package doctor

import (
	"cmp"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// others are the permissions that private files and their directory have none of.
const others fs.FileMode = 0o077

// checkModes reports files that other users can read, and a directory in which they can list or replace them. It changes
// nothing, since the operator may have meant it so.
func (d *DB) checkModes() []Check {
	paths := slices.Concat(d.Paths(), []string{db.BallastPath(d.Path())}, outbox.LockFiles(d.outboxDB))
	return []Check{checkFileModes(paths), checkDirMode(filepath.Dir(d.Path()))}
}

func checkFileModes(paths []string) Check {
	c := Check{Code: "file_modes", Name: "files' modes", Level: LevelOK, Answer: "only their owner can read them"}
	var wide []string
	var firstFix string
	for _, path := range paths {
		mode, fix, err := platform.Exposure(path)
		if err != nil { // not all of them exist
			continue
		}
		if mode&others != 0 {
			wide = append(wide, filepath.Base(path))
			firstFix = cmp.Or(firstFix, fix)
		}
	}
	if len(wide) == 0 {
		return c
	}
	c.Level = LevelWarning
	c.Answer = "others can read or write " + strings.Join(wide, ", ")
	c.Detail = "`chmod 600` each, unless you meant it so"
	if firstFix != "" {
		c.Detail = firstFix + ", and do the same for each, unless you meant it so"
	}
	return c
}

func checkDirMode(dir string) Check {
	c := Check{Code: "directory_mode", Name: "directory's mode", Level: LevelWarning}
	mode, fix, err := platform.Exposure(dir)
	if err != nil {
		c.Answer = err.Error()
		return c
	}
	fix = cmp.Or(fix, "`chmod 700 "+dir+"`")
	c.Answer = fmt.Sprintf("%04o", mode.Perm())
	switch {
	case mode&0o022 != 0 && mode&fs.ModeSticky == 0:
		c.Detail = "others can remove or replace the file: " + fix
	case mode&others != 0:
		c.Detail = "others can look around in it: " + fix + ", unless you meant it so"
	default:
		c.Level = LevelOK
	}
	return c
}
