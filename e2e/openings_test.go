package e2e

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"slices"
	"strconv"
	"strings"
	"testing"

	"comanda/store/testrun"
)

// opening are the functions that open, make, rename or remove a file by its name, or could be used to.
var opening = map[string][]string{
	"os": {"Open", "OpenFile", "OpenInRoot", "OpenRoot", "DirFS", "CopyFS", "ReadFile", "WriteFile", "Create", "CreateTemp", "NewFile",
		"Truncate", "Rename", "Remove", "RemoveAll", "Link", "Symlink", "Chmod", "Chown", "Lchown", "Chtimes", "Mkdir", "MkdirAll", "MkdirTemp"},
	"io/ioutil":                       {"ReadFile", "WriteFile", "TempFile", "TempDir"},
	"syscall":                         {"Open", "Openat", "Creat", "Truncate", "Rename", "Unlink", "Link", "Symlink", "Mknod", "Syscall", "RawSyscall"},
	"golang.org/x/sys/unix":           {"Open", "Openat", "Openat2", "Creat", "Truncate", "Rename", "Renameat", "Renameat2", "Unlink", "Unlinkat", "Link", "Linkat", "Symlink", "Mknod", "Mknodat", "Syscall", "RawSyscall"},
	"github.com/gofrs/flock":          {"New"},
	"comanda/store/internal/platform": {"CreatePrivate", "OpenFile", "NewLock", "InUse", "Rename", "Remove", "RemoveAll"},
	"comanda/store":                   {"CreatePrivate", "RenameFile", "RemoveFile", "RemoveTree"},
	"database/sql":                    {"Open", "OpenDB"},
	"modernc.org/sqlite":              {"NewConnector"},
	"modernc.org/sqlite/lib":          {"Xsqlite3_open", "Xsqlite3_open_v2"},
	"modernc.org/libc":                {"Xopen", "Xopen64"},
}

// openingOfVFS are the same of SQLite's own layer over the system, by which a file is opened behind its back.
var openingOfVFS = []string{"FxOpen", "FxDelete"}

// allowed are the calls that use one of them, each with the reason why it can't touch the live file, its -wal and its
// -shm: closing any descriptor of these drops every lock that the process has on them
// (https://sqlite.org/howtocorrupt.html, 2.2), and commits of another process can be lost.
var allowed = map[string]map[string]string{
	"e2e/internal/breakit/relay.go": {
		"startRelay: store.RemoveFile(g.trigger())": "the trigger of a crash point, under a name of its own",
	},
	"e2e/internal/prove/drill.go": {
		`Drill: os.MkdirTemp(c.Dir, ".comanda-drill-")`: "a new directory",
		"Drill: store.RemoveTree(dir)":                  "the same, after the drill has ended its processes and closed its files",
	},
	"e2e/internal/prove/keep.go": {
		"keep: os.MkdirAll(dir, 0o700)":                                       "a directory",
		"CopyFile: os.Open(from)":                                             "a proof's file, after every process that had it open, this one too, has closed it",
		"CopyFile: os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)": "a new file: O_EXCL opens none that is there",
	},
	"e2e/internal/harness/outside.go": {
		`OpenOutside: sql.Open("sqlite", "file:"+url.PathEscape(path)+"?"+q.Encode())`: "SQLite itself",
	},
	"e2e/internal/prove/powercut.go": {
		"newDay: os.Mkdir(dir, 0o700)":                                 "a new directory in the laboratory's own",
		"newDay: os.ReadFile(day.file)":                                "a copy in it, before anybody opens it",
		"end: store.RemoveTree(filepath.Dir(w.file))":                  "the same, closed",
		"examine: os.Mkdir(dir, 0o700)":                                "a new directory in the laboratory's own",
		"examine: store.RemoveTree(dir)":                               "the same, after its file was closed",
		"examine: os.WriteFile(filepath.Join(dir, name), body, 0o600)": "a file in it, before anybody opens it",
	},
	"e2e/internal/prove/proof_faults.go": {
		"laboratory: os.Mkdir(dir, 0o700)": "a new directory",
	},
	"e2e/internal/prove/proof_world_table.go": {
		`stage: os.WriteFile(t.trigger(), nil, 0o600)`: "the trigger of a crash point, under a name of its own",
		`stage: store.RemoveFile(t.trigger())`:         "the same",
	},
	"e2e/internal/prove/prove.go": {
		`prove: os.MkdirTemp(c.Dir, "comanda-prove-")`: "a new directory",
		"prove: store.RemoveTree(dir)":                 "the same, after the proofs have ended their processes and closed their files",
		"runOne: os.Mkdir(dir, 0o700)":                 "a new directory",
	},
	"e2e/internal/prove/shop_system.go": {
		`openShop: os.WriteFile(p.Beside(".toml"), fmt.Appendf(nil, shopSettings, s.url), 0o600)`:   "a proof's settings",
		`openShop: os.WriteFile(filepath.Join(p.Dir, "webhook-secret"), []byte(HookSecret), 0o600)`: "the same",
		`openShop: os.WriteFile(filepath.Join(p.Dir, "api-token"), []byte(apiToken), 0o600)`:        "the same",
	},
	"e2e/world/world.go": {
		`Open: sql.Open("sqlite", dsn.String())`: "SQLite itself, on the world's own file",
		"makePrivate: store.CreatePrivate(path)": "a new file of the world's own, before SQLite knows it",
	},
	"handlers/access/code.go": {
		"writePrivate: store.CreatePrivate(path)":               "the one-time code, under a name of its own",
		"writePrivate: os.WriteFile(path, []byte(text), 0o600)": "the same",
	},
	"handlers/certificate/pair.go": {
		"ReadFile: os.Open(path)": "a certificate or its key: a plain file of at most 256 KiB, and of a database's size only when it is named by mistake, before any is open, or replaced by one",
	},
	"handlers/settings/targets_file.go": {
		"readCredential: os.ReadFile(c.ClientFile)": "a client's secret, read before any file of ours is open, and later only once secret.Read has taken the file",
	},
	"e2e/comandatest/box.go": {
		`Open: sql.Open("sqlite", dsn)`:                      "SQLite itself",
		"writeFile: os.MkdirAll(filepath.Dir(path), 0o700)":  "a directory",
		"writeFile: os.WriteFile(path, []byte(text), 0o600)": "a test's settings and secrets, written while its box is stopped",
	},
	"e2e/comandatest/template.go": {
		`a declaration: os.MkdirTemp("", "comandatest")`:   "a new directory",
		"a declaration: os.RemoveAll(dir)":                 "the same, after its database was closed",
		"a declaration: os.ReadFile(path)":                 "a new database in a directory of its own, after it was closed",
		"copyTemplate: os.WriteFile(path, content, 0o600)": "a test's new file, before anything opens it",
	},
	"e2e/internal/prove/checkout_services.go": {
		`openCheckoutServices: os.WriteFile(p.Beside(".toml"), []byte(settings), 0o600)`: "the settings of a proof",
	},
	"e2e/internal/harness/files.go": {
		"WriteFiles: os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)": "settings and secrets of a proof, in its own directory",
	},
	"handlers/settings/flag_values.go": {
		"ReadSecret: os.ReadFile(path)": "a token, read before any file of ours is open, and later only once secret.Read has taken the file",
	},
	"handlers/cli/spreadsheet.go": {
		"content: os.Open(f.File)": "a spreadsheet, read and closed before the database is opened",
	},
	"handlers/cli/till_export.go": {
		`Run: store.CreatePrivate(c.XLSX)`: "a new file: O_EXCL opens none that is there",
		`Run: store.RemoveFile(c.XLSX)`:    "the new file, if it could not be written whole",
	},
	"handlers/cli/target_check.go": {
		`readPayloadFile: os.Open(path)`: "targets check opens no database",
	},
	"handlers/cli/source.go": {
		`read: os.Open(c.Asked)`: "source test opens no database",
	},
	"handlers/cli/source_save.go": {
		`writeNew: store.CreatePrivate(path)`: "a new file: O_EXCL opens none that is there",
	},
	"handlers/config/file.go": {
		`ReadText: os.Open(path)`: "the settings; a start refuses a database in their place",
	},
	"handlers/setup/file.go": {
		`create: store.CreatePrivate(path)`:    "a new file",
		`create: store.RemoveFile(path)`:       "the same",
		`undo: store.RemoveFile(f.Path)`:       "the same",
		`save: store.RemoveFile(f.Path)`:       "the same",
		`write: store.RemoveFile(next)`:        "the same",
		`write: flock.New(hidden + ".lock")`:   "the lock of the settings",
		`write: store.RenameFile(next, path)`:  "over a file that begins with managed = true, or none",
		`syncDir: os.Open(filepath.Dir(file))`: "a directory",
	},
	"handlers/secret/file.go": {
		"Read: os.Open(path)": "a file of secrets: a plain one of at most 16 KiB, and the smallest database of ours is larger",
	},
	"e2e/commands/demo.go": {
		`demo: os.MkdirTemp("", "comanda-demo-")`: "a new directory",
		"demo: store.RemoveTree(dir)":             "the same, after the server has closed its file",
	},
	"store/internal/backup/manifest.go": {
		"readManifest: os.ReadFile(backup + ManifestSuffix)":   "a manifest, by its ending",
		"removeBackup: platform.Remove(path + ManifestSuffix)": "the same",
		"removeBackup: platform.Remove(path)":                  "a backup that has a manifest and a name that we gave",
		"readBack: platform.OpenFile(path, os.O_RDWR)":         "a closed copy in a scratch directory",
	},
	"handlers/cli/backup_whole.go": {
		"isWhole: os.Open(path)":               "a backup, read by a command that has no database open",
		"whole: os.Open(c.File)":               "the same",
		"saveKey: store.CreatePrivate(path)":   "a new file: O_EXCL opens none that is there",
		"saveKey: store.RemoveFile(path)":      "the same, unfinished",
		"saveKey: os.Open(filepath.Dir(path))": "a directory",
	},
	"handlers/internal/ops/recovery/stand_in.go": {
		"Started: store.RemoveFile(settings.CodeFile(d.config.DB))": "the one-time code, which never has the database's name",
	},
	"handlers/internal/ops/recovery/guards_keep.go": {
		"forgetRemovedTill: store.RemoveFile(guardsFile(c))": "the guards, by their ending",
	},
	"handlers/internal/ops/recovery/guards.go": {
		"readGuardsAt: os.ReadFile(path)": "the guards, by their ending",
	},
	"handlers/internal/ops/recovery/unread_settings.go": {
		"guardsBeside: os.ReadFile(path + guardsSuffix)": "the guards, by their ending",
	},
	"handlers/internal/ops/recovery/repair_note.go": {
		"RepairOf: os.ReadFile(db + repairNoteSuffix)": "a note, by its ending",
	},
	"handlers/internal/ops/recovery/damaged_settings.go": {
		"isBeyondEditing: os.Open(path)": "the settings, before any database is open",
	},
	"handlers/internal/ops/settingspage/page.go": {
		"putBack: os.Open(found.Path)": "an encrypted backup, before any database is open",
	},
	"handlers/internal/ops/whole/original_settings.go": {
		"ReplaceSettings: os.Link(path, kept)":    "the damaged settings, before any database is open",
		"ReplaceSettings: store.RemoveFile(kept)": "that link",
	},
	"handlers/internal/ops/recovery/loss.go": {
		`DiskRefuses: os.CreateTemp(filepath.Dir(path), ".comanda-probe-")`: "a new file under a name of its own",
		"DiskRefuses: store.RemoveFile(f.Name())":                           "the same",
	},
	"store/internal/engine/condition.go": {
		"conditionByHeader: os.Open(path)": "a broken file, between two starts or in a command that has not opened it",
	},
	"handlers/internal/ops/recovery/open.go": {
		"Upload: store.CreatePrivate(s.File)": "a new file: O_EXCL opens none that is there",
		"open: os.Open(b.path)":               "an upload, or one of backupsIn, which leaves the database out under any name",
	},
	"store/internal/engine/ballast_mark.go": {
		"MarkBallast: os.OpenFile(b.path, os.O_RDWR|platform.NoFollow, 0)":                "the ballast, if it is a file of its own",
		"ShopOfBallast: os.OpenFile(BallastPath(path), os.O_RDONLY|platform.NoFollow, 0)": "the same",
	},
	"handlers/internal/ops/whole/stick.go": {
		"makeStickFolder: os.Mkdir(dir, 0o700)": "a directory",
	},
	"handlers/internal/ops/whole/series.go": {
		"beginsWithMagic: os.Open(path)":                         "an encrypted backup, by the form of its name, and no link",
		"remove: store.RemoveFile(filepath.Join(s.dir, b.name))": "the same",
	},
	"handlers/internal/ops/offsite/spool.go": {
		"spoolOnDisk: store.CreatePrivate(scratch.File)": "an encrypted backup, which is a new file in a scratch folder",
		"spoolOnDisk: os.Open(scratch.File)":             "the same",
	},
	"handlers/internal/till/printing/usb_linux.go": {
		`model: os.ReadFile(u.interfaceOf(node) + "/../" + attribute)`:                        "a text in sysfs",
		"open: os.OpenFile(path, os.O_RDWR|unix.O_NONBLOCK|unix.O_NOFOLLOW|unix.O_NOCTTY, 0)": "a printer's character device, and no link",
	},
	"handlers/internal/ops/whole/kept.go": {
		"ReadKept: os.ReadFile(settingsFile + keptSuffix)": "a note: its name is the settings' with more behind it",
	},
	"handlers/internal/ops/winapp/address.go": {
		`writeAddress: os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)`: "a server's URL, under the database's name with more behind it, or in Program Files",
		`readAddress: os.ReadFile(path)`:                                  "the same",
	},
	"handlers/internal/ops/winapp/install_windows.go": {
		`makeProgramFolder: os.MkdirAll(folder, 0o755)`:         "the program's folder, in which no shop may lie",
		`tidyProgramFolder: store.RemoveFile(s.addressFile())`:  "the same",
		`tidyProgramFolder: os.Remove(filepath.Dir(s.program))`: "the same",
		`Remove: store.RemoveFile(s.program)`:                   "the same",
	},
	"handlers/internal/ops/winapp/log.go": {
		`open: store.CreatePrivate(l.path)`:             "the log: its name is the database's with more behind it",
		`open: os.OpenFile(l.path, os.O_WRONLY, 0)`:     "the same",
		`rotate: store.RenameFile(l.path, l.path+".1")`: "the same",
		`rotate: os.Truncate(l.path, 0)`:                "the same",
		`lastLogged: os.ReadFile(path)`:                 "the same",
	},
	"handlers/internal/ops/winapp/program.go": {
		`prepare: os.Open(p.from)`: "this program",
		`prepare: os.OpenFile(p.draft(), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)`: "its copy in Program Files",
		`swap: store.RenameFile(p.to, p.old())`:                                     "the same",
		`swap: store.RenameFile(p.draft(), p.to)`:                                   "the same",
		`swapBack: store.RenameFile(p.to, p.draft())`:                               "the same",
		`swapBack: store.RenameFile(p.old(), p.to)`:                                 "the same",
		`cleanUp: store.RemoveFile(p.draft())`:                                      "the same",
		`cleanUp: store.RemoveFile(p.old())`:                                        "the same",
	},
	"handlers/internal/ops/winapp/shop.go": {
		`windowLock: flock.New(s.db + ".window")`:             "a lock file: its name is the database's with more behind it",
		`makeFolder: os.MkdirAll(s.folder(), 0o700)`:          "a directory",
		`makeSettings: store.RemoveFile(draft)`:               "new settings, under a name of their own",
		`makeSettings: store.CreatePrivate(draft)`:            "the same",
		`makeSettings: store.RenameFile(draft, s.settings())`: "to a name that is free",
	},
	"handlers/setup/unsaved.go": {
		"markUnsaved: flock.New(filepath.Join(filepath.Dir(settings), unsavedPrefix(settings)+filepath.Base(secret)))": "a mark, under a name of its own",
		"RemoveUnsaved: flock.New(filepath.Join(dir, entry.Name()))":                                                   "the same",
		"removeMark: store.RemoveFile(mark.Path())":                                                                    "the same",
		"RemoveUnsaved: store.RemoveFile(filepath.Join(dir, secret))":                                                  "the new secret that such a mark names",
	},
	"relay/queue/open.go": {
		`arrive: sql.Open("sqlite", enqueue.SQLiteDSN(n.DB.Path()))`: "SQLite itself",
	},
	"store/internal/engine/snapshot.go": {
		"begin: sql.Open(DriverName, dsn)": "SQLite itself; without its locks only where no process can have the file open",
	},
	"handlers/internal/ops/whole/open.go": {
		"unpack: os.WriteFile(c.scratch.File+store.ManifestSuffix, facts, 0o600)": "a manifest in a private directory",
		"unpackDatabase: store.CreatePrivate(c.scratch.File)":                     "a new file in the same",
	},
	"handlers/internal/ops/whole/install.go": {
		"stageFiles: os.Mkdir(p.Folder, 0o700)":          "a new directory",
		"Finish: os.ReadFile(path + noteSuffix)":         "a note, under a name of its own",
		`lock: flock.New(p.File + noteSuffix + ".lock")`: "its lock",
		"settle: store.RemoveFile(p.File + noteSuffix)":  "the note",
		"settle: store.RemoveFile(p.Settings)":           "the settings that the installation has made",
		"discard: store.RemoveTree(name)":                "the new files of an installation",
	},
	"store/internal/engine/swap.go": {
		"Settle: platform.Remove(s.Kept)":           "a second name of the closed file",
		`PutBack: platform.Remove(s.Kept + "-shm")`: "beside remains that no process has open",
		"RenameSynced: platform.Rename(from, to)":   "a finished copy, or a file that no process has open",
	},
	"store/internal/engine/swap_journal.go": {
		"write: platform.OpenFile(path, os.O_RDWR|platform.NoFollow)":            "the journal, by its ending",
		"BeginSwap: platform.Remove(lock.Path())":                                "the same",
		"recoverSwap: os.ReadFile(lock.Path())":                                  "the same",
		"removeJournal: platform.Remove(path)":                                   "the same",
		"lockJournal: platform.NewLock(file+swapSuffix, flag|platform.NoFollow)": "the same",
		"renewCompanions: platform.Remove(name)":                                 "the notes of a replaced file, but not the -wal or the -shm",
	},
	"store/internal/backup/swap.go": {
		"Undo: platform.Remove(name)":                 "the companions of a restored file that no process serves",
		"Undo: platform.Remove(s.File)":               "that file",
		"setAside: os.Link(s.File, s.Kept)":           "a file that checkVacant found unused",
		"removeAll: platform.Remove(name)":            "the files beside it",
		"served: platform.NewLock(name, os.O_RDONLY)": "a relay's lock file",
	},
	"store/internal/backup/scratch.go": {
		"WriteFile: platform.CreatePrivate(s.File)":                                        "a new file in a private directory",
		"newScratch: os.MkdirTemp(parent, scratchPrefix)":                                  "a new directory",
		"Remove: platform.RemoveAll(s.dir)":                                                "the same",
		`scratchAt: platform.NewLock(filepath.Join(dir, "lock"), os.O_RDONLY|os.O_CREATE)`: "its lock file",
		"writeSynced: platform.CreatePrivate(path)":                                        "a new file in it",
		"newScratch: platform.Remove(dir)":                                                 "a new directory",
	},
	"store/internal/backup/series.go": {
		"makeDir: os.Mkdir(s.Dir, 0o700)": "a directory",
	},
	"store/internal/backup/restore.go": {
		"copyIn: os.Open(from)": "the source, while restore has no database open",
	},
	"handlers/internal/ops/whole/files.go": {
		"putDated: os.Chtimes(path, time.Time{}, at)": "settings or a secret that it has just written",
	},
	"store/internal/engine/closed_file.go": {
		"withConn: sql.Open(DriverName, dsn)": "SQLite itself",
	},
	"store/move/side_file.go": {
		`openFile: sql.Open(engine.DriverName, engine.FileURI(path, url.Values{"mode": {"rw"}, "_pragma": {"locking_mode(EXCLUSIVE)"}}))`: "SQLite itself",
	},
	"store/move/tables.go": {
		`schemaTables: sql.Open(engine.DriverName, ":memory:")`: "SQLite itself, in memory",
	},
	"store/crashdisk/vfs.go": {
		"a declaration: vfs.FxOpen":                            "what SQLite itself calls, on a disk of the tests and the drill",
		"a declaration: vfs.FxDelete":                          "the same",
		"xOpen: vfs.FxOpen":                                    "the same",
		"xDelete: at[sqlitelib.Tsqlite3_vfs](theirs).FxDelete": "the same",
	},
	"store/internal/doctor/disk.go": {
		`TimeSyncs: os.CreateTemp(dir, ".comanda-sync-*")`: "a new file under a name of its own",
		"TimeSyncs: platform.Remove(f.Name())":             "the same",
	},
	"store/internal/outbox/holder.go": {
		"HasLock: platform.NewLock(path, os.O_RDWR)":                 "a relay's lock file: its name is the database's with more behind it",
		"makeSlots: platform.OpenFile(h.path, os.O_RDWR)":            "this relay's own lock file",
		"lockNew: platform.NewLock(h.path, os.O_RDONLY|os.O_CREATE)": "the same",
		"lockWithSlots: platform.Remove(h.path)":                     "the same",
		"Close: platform.Remove(h.path)":                             "the same",
		"notesIn: os.ReadFile(path)":                                 "a dead relay's lock file",
		"sweepLocks: platform.Remove(name)":                          "a lock file: the pattern asks for its ending",
	},
	"store/internal/engine/ballast.go": {
		"reserve: os.OpenFile(b.path, os.O_RDWR|os.O_CREATE|platform.NoFollow, 0o600)": "the ballast: its name is the database's with more behind it, and no link is followed",
		"emptyBallast: os.Truncate(path, 0)":                                           "the same, a regular file",
	},
	"store/internal/engine/care.go": {
		"aside: sql.Open(DriverName, dsn+db.opt.otherVFS())": "SQLite itself",
	},
	"store/internal/engine/copy_file.go": {
		"Copy: platform.CreatePrivate(to)":                      "a new file: O_EXCL opens none that is there",
		"Copy: platform.Remove(to)":                             "the same, unfinished",
		"copyOnce: sql.Open(DriverName, probeDSN(from, quiet))": "SQLite itself",
	},
	"store/internal/engine/damage.go": {
		"writeNote: os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|platform.NoFollow, private)": "a note: its name is the database's with more behind it",
		"removeNote: platform.Remove(path)":              "the same",
		"damageNote: os.ReadFile(db.path + damagedNote)": "the same",
	},
	"store/internal/engine/wal_frames.go": {
		"needLaterSequence: sql.Open(DriverName, probeDSN(path, true))": "SQLite itself",
	},
	"store/internal/engine/stray_wal.go": {
		"isWhole: sql.Open(DriverName, dsn)": "SQLite itself",
	},
	"store/internal/engine/in_use.go": {
		"CheckUnused: platform.InUse(name)": "a file that this process has closed; if it has not, the descriptor stays open",
	},
	"store/internal/engine/header.go": {
		"readHeader: sql.Open(DriverName, dsn)":                   "SQLite itself",
		`ReadAsItIs: sql.Open(DriverName, probeDSN(full, false))`: "SQLite itself",
	},
	"store/internal/engine/modes.go": {
		`newModel: os.CreateTemp(filepath.Dir(path), ".comanda-new-*")`: "a new file under a name of its own",
		"remove: platform.Remove(string(m))":                            "the same",
	},
	"store/internal/engine/open.go": {
		"openConn: sql.Open(DriverName, dsn)": "SQLite itself",
	},
	"store/internal/engine/open_writer.go": {
		"hasOurMarks: sql.Open(DriverName, probeDSN(path, quiet))": "SQLite itself",
	},
	"store/internal/engine/rewrite_wal.go": {
		"openWAL: platform.OpenFile(name, os.O_RDWR|platform.NoFollow)": "the -wal, on which SQLite takes no lock: its locks are on the file and on the -shm",
	},
	"store/internal/outbox/lease.go": {
		"takeIfDead: platform.NewLock(path, os.O_RDWR)": "another relay's lock file",
		"Done: platform.Remove(v.lock.Path())":          "a dead relay's lock file",
	},
	"store/internal/repair/btree/file.go": {
		"Open: os.Open(path)":          "the damaged file, once backup.CheckVacant has found that no process has it open",
		`Open: os.Open(path + "-wal")`: "its -wal",
	},
	"store/internal/repair/salvage/salvage.go": {
		"Copy: platform.CreatePrivate(r.To)": "a new file in a scratch folder",
	},
	"store/internal/outbox/witness.go": {
		"witnessIn: os.ReadFile(name)":                  "a lock file: the pattern asks for its ending",
		"lockOfDead: platform.NewLock(name, os.O_RDWR)": "the same",
		"dismiss: os.Truncate(t.lock.Path(), at)":       "the same",
	},
}

// No code opens the live file, its -wal or its -shm but SQLite. Any other opening of a file is listed here with the reason
// why it can't be one of them.
func TestNothingButSQLiteOpensTheFile(t *testing.T) {
	testrun.Slow(t, "reads the source tree")
	found := map[string][]string{}
	for _, f := range sources(t) {
		if f.pkg == "store/internal/filetest" || f.pkg == "store/storetest" { // only tests import them
			continue
		}
		if strings.HasPrefix(f.pkg, "e2e/internal/") && !isProofCode(f.pkg) { // tools and test helpers are no part of the program
			continue
		}
		if strings.HasPrefix(f.pkg, "e2e/simulation") || f.path == "store/crashdisk/volume.go" || f.path == "store/crashdisk/mount.go" {
			continue // all processes of a simulation are one, in which SQLite keeps its locks in memory
		}
		if f.pkg == "store/pglab" || f.pkg == "store/internal/engine/postgres" { // they are given no file's path
			continue
		}
		if f.pkg == "handlers/internal/ops/drives/mounter" { // a program of its own, which has no database open
			continue
		}
		if f.pkg == "store/internal/platform" || f.path == "store/platform.go" { // their callers are listed
			continue
		}
		found[f.path] = uses(t, f.path, opening, openingOfVFS)
		for _, call := range found[f.path] {
			if allowed[f.path][call] == "" {
				t.Errorf("%s, %s\n\topens, makes or removes a file by its name; if it can never be a live database, its -wal or its -shm, list it in allowed with the reason", f.path, call)
			}
		}
	}
	for file, calls := range allowed {
		for call := range calls {
			if !slices.Contains(found[file], call) {
				t.Errorf("%s, %s\n\tis allowed and not there any more", file, call)
			}
		}
	}
}

// uses are the uses of a package's names in one file, or of these names whatever they belong to, each as "function: call".
func uses(t *testing.T, path string, watched map[string][]string, anywhere []string) []string {
	t.Helper()
	fset := token.NewFileSet()
	f, err := parser.ParseFile(fset, "../"+path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	names := map[string][]string{} // the name of a package in this file → its names
	for _, spec := range f.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value)
		funcs := watched[imported]
		if funcs == nil {
			continue
		}
		name := imported[strings.LastIndexByte(imported, '/')+1:]
		if spec.Name != nil {
			name = spec.Name.Name
		}
		names[name] = funcs
	}
	var all []string
	for _, decl := range f.Decls {
		where := "a declaration"
		if fn, ok := decl.(*ast.FuncDecl); ok {
			where = fn.Name.Name
		}
		calls := map[ast.Node]ast.Node{} // a function's name → its call
		ast.Inspect(decl, func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok {
				calls[call.Fun] = call
			}
			sel, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			pkg, isName := sel.X.(*ast.Ident)
			if !slices.Contains(anywhere, sel.Sel.Name) && (!isName || !slices.Contains(names[pkg.Name], sel.Sel.Name)) {
				return true
			}
			var shown ast.Node = sel
			if call := calls[sel]; call != nil {
				shown = call
			}
			var text bytes.Buffer
			if err := printer.Fprint(&text, fset, shown); err != nil {
				t.Fatal(err)
			}
			all = append(all, where+": "+text.String())
			return true
		})
	}
	return all
}
