package app

import (
	"fmt"
	"path/filepath"

	"comanda/handlers/settings/cmdline"
	"comanda/relay/queue"
	"comanda/store/db"
)

// Queue returns the queue of [Env.Queue], by which a program adds tickets in its transactions, starts and awaits runs, and acts
// as an operator. It works from the start, and until the appliance is closed. Its own Start and Close do nothing, since
// [Appliance.Run] runs its relay.
func (a *Appliance) Queue() *queue.Queue { return a.queue.Queue }

// commandEnviron is Env.Environ with the fields of Env.Queue that are settings too. Of two entries the last counts, so these
// come first, and refuseContradictions sees a variable with another value.
func (e Env) commandEnviron() []string {
	all := []string{}
	c := e.Queue
	if c.Database != "" {
		all = append(all, "COMANDA_DB="+c.Database)
	}
	if c.Machine != "" {
		all = append(all, "COMANDA_MACHINE="+c.Machine)
	}
	if c.Lease != 0 {
		all = append(all, "COMANDA_LEASE="+c.Lease.String())
	}
	if c.StopWait != 0 {
		all = append(all, "COMANDA_STOP_WAIT="+c.StopWait.String())
	}
	return append(all, e.Environ...)
}

// refuseContradictions compares Env.Queue with the settings in force. It quotes no value, since a URL may hold a password.
func (a *Appliance) refuseContradictions() error {
	inGo, inForce := a.env.Queue, a.config
	for _, setting := range []struct {
		field, flag string
		differs     bool
	}{
		{"Database", "--db", inGo.Database != "" && !isSameDatabase(inGo.Database, inForce.DB)},
		{"AppDB", "--app-db", inGo.AppDB != nil && inForce.AppDB != ""},
		{"Machine", "--machine", inGo.Machine != "" && inGo.Machine != inForce.Home.Machine},
		{"Lease", "--lease", inGo.Lease != 0 && inGo.Lease != inForce.Lease},
		{"StopWait", "--stop-wait", inGo.StopWait != 0 && inGo.StopWait != inForce.StopWait},
	} {
		if setting.differs {
			return fmt.Errorf("queue.Config.%s is one thing, and %s or its variable or setting another: leave one of them out", setting.field, setting.flag)
		}
	}
	return nil
}

func isSameDatabase(a, b string) bool {
	if db.IsURL(a) || db.IsURL(b) {
		return a == b
	}
	a, errA := filepath.Abs(a)
	b, errB := filepath.Abs(b)
	return errA == nil && errB == nil && cmdline.SamePath(a, b)
}

// embedQueue checks Env.Queue, and assembles its tasks.
func (a *Appliance) embedQueue() (err error) {
	if err := a.refuseContradictions(); err != nil {
		return err
	}
	c := a.env.Queue
	c.Database = a.config.DB
	c.Lease = a.config.Lease
	c.Logger = a.log
	a.queue, err = queue.Embed(c, a.network, a.env.Lab.Harness)
	return err
}

func (e Env) hasTasks() bool { return len(e.Queue.Tasks)+len(e.Queue.Periodic) > 0 }
