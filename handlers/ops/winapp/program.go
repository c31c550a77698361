package winapp

import (
	"errors"
	"io"
	"os"

	"comanda/store/platform"
)

// programCopy replaces the service's program, and keeps the old one for a rollback.
type programCopy struct {
	from, to string

	keptOld, placed bool
}

func (p *programCopy) draft() string { return p.to + ".new" }
func (p *programCopy) old() string   { return p.to + ".old" }

// prepare makes a new file, which inherits the access list of its folder. A moved file would keep its own.
func (p *programCopy) prepare() error {
	p.cleanUp() // after an installation that was killed
	from, err := os.Open(p.from)
	if err != nil {
		return err
	}
	defer from.Close()
	draft, err := os.OpenFile(p.draft(), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(draft, from)
	return errors.Join(err, draft.Sync(), draft.Close())
}

// swap renames the old program first. Windows allows that while it runs, but not that it is replaced.
func (p *programCopy) swap() error {
	if mayExist(p.to) {
		if err := platform.RenameAndSync(p.to, p.old()); err != nil {
			return err
		}
		p.keptOld = true
	}
	err := platform.RenameAndSync(p.draft(), p.to)
	p.placed = err == nil
	return err
}

func (p *programCopy) swapBack() error {
	if p.placed {
		if err := platform.RenameAndSync(p.to, p.draft()); err != nil {
			return err
		}
	}
	if p.keptOld {
		return platform.RenameAndSync(p.old(), p.to)
	}
	return nil
}

// cleanUp leaves a program that still runs to the next installation.
func (p *programCopy) cleanUp() {
	_ = platform.Remove(p.draft())
	_ = platform.Remove(p.old())
}
