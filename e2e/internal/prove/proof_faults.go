package prove

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"comanda/e2e/internal/harness"
)

const (
	claimKills message = "kills.claim"
	claimPower message = "power.claim"
	claimDisk  message = "disk.claim"
)

// faultTime is how long the proofs kills, power and disk go on. A slow machine takes longer for their first round.
const faultTime = 10 * time.Second

// faultPrefix begins the id of every order of these proofs.
const faultPrefix = "LAB-"

func proveKills(ctx context.Context, p *Proof) error {
	k, err := killAll(ctx, p, faultPrefix, faultTime, harness.Patience/2)
	if err != nil {
		return err
	}
	p.say("kills.killed", "Where", k.where(p.words), "Orders", Thousands(len(k.Acknowledged)), "Again", Thousands(k.Resent))
	p.expect(p.text("kills.points"), fmt.Sprint(len(k.at)), fmt.Sprint(len(deaths)))
	p.answerFor(&k.faultCounts)
	p.Invariants(ctx)
	return nil
}

func provePower(ctx context.Context, p *Proof) error {
	lab, err := p.laboratory("full")
	if err != nil {
		return err
	}
	t, err := lab.cutPower(ctx, faultTime)
	if err != nil {
		return err
	}
	p.say("power.how")
	p.answerFor(t)
	p.say("power.normal")
	if lab, err = p.laboratory("normal"); err != nil {
		return err
	}
	lab.synchronous = "NORMAL"
	if t, err = lab.cutPower(ctx, faultTime/5); err != nil {
		return err
	}
	p.expect(p.text("power.lost"), fmt.Sprint(t.lost > 0), "true")
	p.expect(p.text("power.damaged"), fmt.Sprint(t.corrupt+t.broken > 0), "false")
	return nil
}

func proveDisk(ctx context.Context, p *Proof) error {
	lab, err := p.laboratory("disk")
	if err != nil {
		return err
	}
	once, forGood, err := lab.breakDisk(ctx, faultTime)
	if err != nil {
		return err
	}
	p.say("disk.how")
	p.answerFor(once)
	p.answerFor(forGood)
	return nil
}

// laboratory returns a laboratory in a new directory beside the proof's file.
func (p *Proof) laboratory(name string) (laboratory, error) {
	dir := filepath.Join(p.Dir, name)
	return laboratory{appliance: p.appliance, dir: dir, prefix: faultPrefix}, os.Mkdir(dir, 0o700)
}

// answerFor checks that at least one fault was tried and that every promise was kept.
func (p *Proof) answerFor(t *faultCounts) {
	for _, f := range t.found {
		p.add(Step{Text: f.where, Answer: f.found, Want: f.want})
	}
	answer := func(tried, lost, doubled, damaged, part int) string {
		return p.text("faults.answer", "Tried", Thousands(tried), "Lost", lost, "Doubled", doubled, "Damaged", damaged, "Part", part, "Recovery", t.recovery(p.words))
	}
	p.expect(p.text(t.class), answer(t.tried, t.lost, t.doubled, t.corrupt, t.broken), answer(max(t.tried, 1), 0, 0, 0, 0))
	p.faults = append(p.faults, t.public(p.words))
}
