package prove

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"

	"comanda/e2e/internal/harness"
)

const claimWorld message = "world.claim"

func proveWorld(ctx context.Context, p *Proof) error {
	if len(p.as) > 0 {
		return proveWorldAs(ctx, p)
	}
	if err := p.apart(ctx, "lesson", proveLessonCrash); err != nil {
		return err
	}
	return p.fillTables(ctx, gatewayKinds())
}

// fillTables runs and prints the table of each kind, and their sums.
func (p *Proof) fillTables(ctx context.Context, all []GatewayKind) error {
	p.say("world.table")
	tables := make([]*table, len(all))
	errs := make([]error, len(all))
	for i, kind := range all {
		s, err := p.sub(kind.Name)
		if err != nil {
			return err
		}
		tables[i] = &table{Proof: s, kind: kind}
	}
	var running sync.WaitGroup
	for i, t := range tables { // side by side: they mostly wait for a sync or a time-out
		running.Go(func() { errs[i] = t.fill(ctx) })
		if p.onServer() && i%4 == 3 { // its connections are limited
			running.Wait()
		}
	}
	running.Wait()
	cells, doubled, falselyDone, review := 0, 0, 0, 0
	for i, t := range tables {
		if errs[i] != nil {
			return fmt.Errorf("with %s: %w", all[i].Name, errs[i])
		}
		p.say(all[i].says)
		p.add(Step{Text: fmt.Sprintf("%-21s", p.text("world.fault")), row: true, OK: true, Answer: fmt.Sprintf(worldRow, p.text("world.not-killed"), "before_send", "after_send")})
		for _, row := range t.rows {
			p.add(row)
		}
		if t.repeated > 0 {
			p.say("world.repeated", "Cells", t.repeated)
		}
		if all[i].Name == "told-wrong" {
			continue
		}
		cells, doubled, falselyDone, review = cells+t.cells, doubled+t.doubled, falselyDone+t.falselyDone, review+t.review
	}
	p.say("world.review", "Cells", cells, "Review", review)
	p.expect(p.text("world.doubled"), fmt.Sprintf("%d, %d", doubled, falselyDone), "0, 0")
	p.faults = append(p.faults, FaultSummary{Class: p.text("faults.gateway"), Tried: cells, Lost: falselyDone, Doubled: doubled, Recovered: p.text("world.wait", "Review", review)})
	return nil
}

const worldRow = "%-11s %-12s %s"

// proveLessonCrash is the lesson's test C: the effect has happened, the ledger lacks it, and the ticket is tried again.
func proveLessonCrash(ctx context.Context, s *Proof) error {
	_, _, err := crashAfterSend(ctx, s)
	return err
}

const afterSend = "effect.after_send"

// crashAfterSend returns the states after the kill and after the restart, in the form of a crashCase.
func crashAfterSend(ctx context.Context, s *Proof) (before, after string, err error) {
	s.say("world.lesson")
	if err := s.MakeFile(ctx); err != nil {
		return "", "", err
	}
	w, err := s.World("24h")
	if err != nil {
		return "", "", err
	}
	if err := s.InsertRefund(ctx, "refund:ORD-2041", "ORD-2041"); err != nil {
		return "", "", err
	}
	r, err := s.Relay("relay", afterSend, s.ToWorld(w, nil)...)
	if err != nil {
		return "", "", err
	}
	if err := r.WaitKilled(ctx); err != nil {
		return "", "", err
	}
	state := func(world, ledger, ticket string) string {
		n, err := s.WorldCount(ctx, w, "refund:ORD-2041")
		if err != nil {
			n = err.Error()
		}
		s.expect(s.text("world.effects"), n, world)
		entries := s.measure(ctx, "measure.entries", "SELECT count(*) FROM ledger WHERE effect_key='refund:ORD-2041';", ledger)
		status := s.measure(ctx, "measure.state", "SELECT status FROM outbox WHERE idempotency_key='refund:ORD-2041';", ticket)
		return n + " " + entries + " " + status
	}
	before = state("1", "0", "processing")
	s.say("world.same-bytes")
	if _, err := s.Relay("relay", "", s.ToWorld(w, nil)...); err != nil {
		return "", "", err
	}
	if err := s.UntilDrained(ctx); err != nil {
		return "", "", err
	}
	after = state("1", "1", "done")
	s.measure(ctx, "measure.sends", "SELECT kind, outcome FROM attempts ORDER BY id;", "send | <nil>\nsend | done")
	return before, after, nil
}

// WorldFile is the path of the practice gateway's database.
func (p *Proof) WorldFile() string { return p.Beside("-world.db") }

// World starts the lab's world for this proof.
func (p *Proof) World(ttl string, flags ...string) (*harness.Child, error) {
	if err := p.CloseFile(); err != nil {
		return nil, err
	}
	c, err := harness.Command{Exe: p.Exe, Dir: p.Dir, Name: "world", Args: append([]string{"world", "--addr", "127.0.0.1:0", "--key-ttl", ttl, "--db", p.WorldFile()}, flags...)}.Start()
	if c != nil {
		p.Children = append(p.Children, c)
	}
	return c, err
}

// ShortWaits are the flags of a relay that sends one refund at a time, with no rate limit and a short backoff.
var ShortWaits = []string{"--refund-rate", "0", "--refund-lookup-grace", "0s", "--refund-concurrency", "1", "--retry-base", "10ms", "--retry-max", "50ms"}

// ToWorld returns a relay's flags for a world, followed by flags, which may give another key-ttl. A --refund-lookup-url among them
// gets its address.
func (p *Proof) ToWorld(w *harness.Child, flags []string) []string {
	args := slices.Concat([]string{"--refund-url", w.URL + "/refunds", "--refund-key-ttl", "24h"}, TimeoutFlags(LongTimeout), ShortWaits)
	for _, f := range flags {
		args = append(args, f)
		if f == "--refund-lookup-url" {
			args = append(args, w.URL+"/refunds?key={key}")
		}
	}
	return args
}

// InsertRefund inserts a refund's ticket with the lesson's INSERT.
func (p *Proof) InsertRefund(ctx context.Context, key, order string) error {
	return p.ExecOutside(ctx, sqlRefund(key, order), 1)
}

func sqlRefund(key, order string) string { return SQLRefundOf(key, order, "") }

// SQLRefundOf is the INSERT of a refund that names its payment, unless that is "".
func SQLRefundOf(key, order, payment string) string {
	refs := ""
	if payment != "" {
		refs = fmt.Sprintf(`,"refs":{"payment":%q,"order":%[1]q}`, payment)
	}
	return fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status)
VALUES ('%s', 'issue_refund', '{"amount":2154.00,"currency":"MXN"%s}', '%s', 'pending')
ON CONFLICT (idempotency_key) DO NOTHING;`, order, refs, key)
}

// WorldCount asks the world how often an effect happened.
func (p *Proof) WorldCount(ctx context.Context, w *harness.Child, key string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, harness.Patience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, w.URL+"/effects", nil)
	if err != nil {
		return "", err
	}
	res, err := p.Client.HTTP.Do(req)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	var rows []struct {
		Key string `json:"effect_key"`
	}
	if err := json.NewDecoder(res.Body).Decode(&rows); err != nil {
		return "", fmt.Errorf("read the world's log: %w", err)
	}
	n := 0
	for _, r := range rows {
		if r.Key == key {
			n++
		}
	}
	return fmt.Sprint(n), nil
}
