package crashdisk

import (
	"sync"
	"time"

	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"
)

// ReplaceDefault fits the connections that name no VFS to a simulation, for the life of the process: they sync nothing,
// wait by Go's timers and read Go's clock. Each call also has SQLite seed its generator anew, from crypto/rand.
func ReplaceDefault() error {
	if _, err := plainDefault(); err != nil {
		return err
	}
	tls := libc.NewTLS()
	defer tls.Close()
	sqlitelib.Xsqlite3_randomness(tls, 0, 0)
	return nil
}

var plainDefault = sync.OnceValues(func() (registration, error) { return register(plain{}, true) })

// plain is the device, and the handle, that passes on everything but syncs.
type plain struct{}

func (plain) open(_ string, _, _ bool, system func() int32) (handle, int32) { return plain{}, system() }
func (plain) remove(_ string, _ bool, system func() int32) int32            { return system() }
func (plain) now() time.Time                                                { return time.Now() }
func (plain) mayLock() bool                                                 { return true }
func (plain) unlocking()                                                    {}
func (plain) closed()                                                       {}

func (plain) do(op Op, system func(Op) int32) int32 {
	if op.Kind == Sync {
		return sqlitelib.SQLITE_OK
	}
	return system(op)
}
