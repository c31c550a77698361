package relay

import (
	"context"
	"time"

	"comanda/relay/internal/background"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// Renewable is a target's credential that can change while the process runs.
type Renewable interface {
	// Credential stands for the secrets with which a request would leave now. It must be quick.
	Credential() string
	// Changed gets a signal after Credential has changed.
	Changed() <-chan struct{}
}

// credential is the one with which a request would leave now.
func (l *lane) credential() string {
	if l.remote.Renewable == nil {
		return l.remote.Credential
	}
	return l.remote.Renewable.Credential()
}

// followCredential ends the target's pause whenever this process gets a new credential, until ctx ends. Nothing else makes
// it look: two processes with different credentials would otherwise end each other's pauses for ever, and a service may
// lock an account after many 401s.
func (l *lane) followCredential(ctx context.Context, fell func(error)) {
	if l.remote.Renewable == nil {
		return
	}
	var owed bool // a change has not reached the database yet
	l.r.opt.DB.Jobs().Run(ctx, wake.Job{Bell: l.remote.Renewable.Changed(), Recover: fell, Do: func(ctx context.Context, why wake.Cause) wake.Next {
		owed = owed || why.Has(wake.Rung)
		if !owed {
			return wake.Asleep()
		}
		if err := l.r.opt.DB.Update(ctx, l.resumeIn); err != nil {
			return wake.Pause(time.Second) // the lane and the watchdog tell of a database that takes no writes
		}
		owed = false
		background.Ring(l.poke)
		return wake.Asleep()
	}})
}

// resumeIfOutdated follows a job that began with the given credential. If that was replaced meanwhile, its refusal may have
// paused the target after followCredential had looked.
func (l *lane) resumeIfOutdated(j *job, used string) {
	if used == l.credential() {
		return
	}
	if err := l.write(j, l.resumeIn); err != nil {
		l.log.Warn("the credential has changed, and a pause of the target could not be ended", "error", err)
	}
}

func (l *lane) resumeIn(tx *outbox.Tx) error {
	return tx.ResumeWithCredential(l.remote.Name, l.remote.Address, l.credential())
}
