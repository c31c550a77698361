package doctor

import (
	"context"
	"path/filepath"
)

// checkMachine reports the facts that this system does not give, with what follows from each, and a folder that is synced.
func checkMachine(_ context.Context, db *DB) (all []Check) {
	boot, _ := db.Boot()
	if boot == "" {
		all = append(all, Check{Code: "boot_clock", Name: "boot clock", Level: LevelWarning, Answer: "this system gives none",
			Detail: "the age of an unanswered request can't be proven after a restart, so it is looked up or needs attention"})
	}
	if db.Identity().Inode == 0 {
		all = append(all, Check{Code: "file_identity", Name: "file's identity", Level: LevelWarning, Answer: "this filesystem keeps none",
			Detail: "a copy that is put in the file's place may pass for the file: use `comanda restore` for that"})
	}
	synced := db.FolderProblems()
	if len(synced) > 0 {
		all = append(all, Check{Code: "synced_folder", Name: "synced folder", Level: LevelWarning, Answer: filepath.Dir(db.Path()), Detail: synced.String()})
	}
	return all
}

// checkMachineID reports a machine without an id. That is no warning, since it is the usual state of a container.
func checkMachineID(db *DB, machine string) []Check {
	if machine != "" || db.OnServer() {
		return nil
	}
	return []Check{{Code: "machine_id", Name: "machine's id", Level: LevelOK, Answer: "this system gives none",
		Detail: "a file from another machine is not recognised: name this machine with COMANDA_MACHINE"}}
}
