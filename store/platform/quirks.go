package platform

import (
	"runtime"

	sqlitelib "modernc.org/sqlite/lib"
)

// BootIDIsCertain says that two boot ids prove two boots. Windows does not promise that the facts behind its id stay the
// same through hibernation.
const BootIDIsCertain = runtime.GOOS != "windows"

// ShmCannotGrow is SQLite's extended code for a -shm that finds no room on the disk.
func ShmCannotGrow() int {
	if runtime.GOOS == "windows" {
		return sqlitelib.SQLITE_IOERR_TRUNCATE
	}
	return sqlitelib.SQLITE_IOERR_SHMSIZE
}

// EmptyingChangesID reports whether a file in dir gets another FileID when it is emptied or first written. On FAT, macOS
// takes the inode from the file's first cluster.
func EmptyingChangesID(dir string) bool { return runtime.GOOS == "darwin" && !KeepsInodes(dir) }
