package prove

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"comanda/e2e/internal/harness"
)

// The proof of the fence is for the mutations: proof relays shows a late relay too, but that one finds
// its lease over before it acts, and so never comes to the fence.
const claimFence = "The fence: a relay that is stopped between carrying a ticket out and writing that down, past its lease, changes nothing."

func fenceProof() Entry { return Entry{Name: "fence", claim: claimFence, run: proveFence} }

const fenceLease = "4s" // time enough to come to the settlement

func proveFence(ctx context.Context, p *Proof) error {
	s, err := p.Serve("", "--no-relay") // makes the file
	if err != nil {
		return err
	}
	if err := p.EndAll(ctx, s); err != nil {
		return err
	}
	if err := p.ExecOutside(ctx, SQLTicketAgain, 1); err != nil {
		return err
	}
	// From its second claim on a ticket is noted in the lock file, which untilCarried watches.
	if err := p.ExecOutside(ctx, "UPDATE outbox SET attempts = 1;", 1); err != nil {
		return err
	}
	late, err := p.Relay("late relay", "relay.claimed:stop", "--lease", fenceLease)
	if err != nil {
		return err
	}
	if err := late.WaitStopped(ctx); err != nil {
		return err
	}
	p.say("The late relay is continued while another client holds the write lock, and stopped once it has carried its ticket out:")
	if err := stopWhileSettling(ctx, p, late); err != nil {
		return err
	}
	p.Ask(ctx, "SELECT status, attempts FROM outbox;", "processing | 2")
	// Waiting the lease out would use up the late relay's busy timeout, and it would give up before it came to the fence.
	if err := p.ExecOutside(ctx, "UPDATE outbox SET lease_ms = 100;", 1); err != nil {
		return err
	}
	// The other relay starts only now, so that a slow start does not use up the late relay's lease.
	other, err := p.Relay("other relay", "", "--lease", fenceLease)
	if err != nil {
		return err
	}
	if err := p.UntilDrained(ctx); err != nil {
		return err
	}
	p.Ask(ctx, "SELECT status, attempts FROM outbox;", "done | 3")
	before := p.Show(ctx, sqlFingerprint)
	p.say("The ticket was taken over and is done. The late relay goes on and settles:")
	outcome := late.Watch(`"msg":"ticket"`)
	late.Resume()
	if _, err := late.Await(ctx, outcome, "the end of its claim"); err != nil {
		return err
	}
	p.Ask(ctx, sqlFingerprint, before)
	p.Ask(ctx, sqlEffects2041, "1")
	p.Invariants(ctx)
	return p.EndAll(ctx, late, other)
}

// stopWhileSettling lets a stopped relay carry its claim out, keeps it from writing that down by
// holding the write lock, and stops it again.
func stopWhileSettling(ctx context.Context, p *Proof, late *harness.Child) (err error) {
	o, err := harness.OpenOutside(p.File)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, o.Close()) }()
	if _, err := o.Exec(ctx, "BEGIN IMMEDIATE"); err != nil {
		return err
	}
	late.Resume()
	if err := untilCarried(ctx, p.File+".relay-"+late.Holder+".lock"); err != nil {
		return err
	}
	late.Halt()
	if err := late.WaitStopped(ctx); err != nil {
		return err
	}
	_, err = o.Exec(ctx, "ROLLBACK")
	return err
}

// untilCarried watches the lock file of a relay: it names the tickets that are being carried out, and
// 0 for one that was, in the slot of the worker; slots that were never used hold zero bytes.
func untilCarried(ctx context.Context, lockFile string) error {
	ctx, cancel := context.WithTimeout(ctx, harness.Patience)
	defer cancel()
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for {
		text, err := os.ReadFile(lockFile)
		if err != nil {
			return err
		}
		text, _, _ = bytes.Cut(text, []byte("s")) // from there on it is how far the sequence reached
		if strings.Contains(string(text), "0") && strings.Trim(string(text), "\x000\n") == "" {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the late relay carried nothing out; its lock file reads %q", text)
		case <-ticker.C:
		}
	}
}
