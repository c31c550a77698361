package page

import (
	"errors"

	"comanda/handlers/ops/recovery"
	"comanda/handlers/ops/whole"
	"comanda/store/backup"
)

// restoreFaults are the errors after which the page /restore says what to do.
var restoreFaults = []struct {
	err  error
	word AccessFault
}{
	{whole.ErrNoKey, "restore.fault.no_key"},
	{whole.ErrWrongKey, "restore.fault.wrong_key"},
	{whole.ErrCutShort, "restore.fault.cut"},
	{whole.ErrNewer, "restore.fault.newer"},
	{whole.ErrNoBackup, "restore.fault.no_backup"},
	{whole.ErrOutside, "restore.fault.outside"},
	{backup.ErrNoRoom, "restore.fault.no_room"},
	{recovery.ErrBusy, "restore.fault.busy"},
	{recovery.ErrChanged, "restore.fault.changed"},
	{recovery.ErrBack, "restore.fault.back"},
	{recovery.ErrGone, "restore.fault.gone"},
	{recovery.ErrIncomplete, "restore.fault.incomplete"},
}

// RestoreFault is the message for an error, or "".
func RestoreFault(err error) AccessFault {
	for _, f := range restoreFaults {
		if errors.Is(err, f.err) {
			return f.word
		}
	}
	fault, _ := errors.AsType[AccessFault](err)
	return fault
}
