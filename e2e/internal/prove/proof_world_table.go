package prove

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/store/platform"
)

// The time-outs of a relay's requests. Only a gateway that hangs needs one that runs out.
const (
	hangTimeout = 400 * time.Millisecond
	LongTimeout = 20 * time.Second
)

// TimeoutFlags returns the flags of a relay with this refund timeout and a long lease.
func TimeoutFlags(timeout time.Duration) []string {
	return []string{"--refund-timeout", timeout.String(), "--lease", longLease}
}

// cell is one refund with a fault that strikes once and a point at which its relay is killed. Either may be "".
type cell struct {
	fault, crash string
	timeout      time.Duration
}

// worldCells lists the cells of a table, row by row.
func worldCells(rows []wantedRow) (cells []cell) {
	for _, f := range rows {
		timeout := LongTimeout
		if strings.HasSuffix(f.Fault, "hang") {
			timeout = hangTimeout
		}
		for _, crash := range worldCrashes {
			cells = append(cells, cell{f.Fault, crash, timeout})
		}
	}
	return cells
}

// table tries each of its faults with every crash point against one kind of gateway. Starting a process is most of the cost, so the
// relay that recovers from one kill also serves the following cells, until it is armed and killed in its turn.
type table struct {
	*Proof
	kind GatewayKind

	gateway    *harness.Child
	gatewayLog *harness.Outside // the gateway's own file
	running    *harness.Child   // the relay; nil after a kill
	rail       *harness.Outside // the relay's file; closed for a kill, so that the next relay has to recover the WAL
	plan       cell             // crash point and time-out of the running relay
	refunds    int              // inserted so far

	rows                                []Step
	cells, doubled, falselyDone, review int
	repeated                            int // cells that had to be staged again
}

// fill runs all cells and ends the table's processes.
func (t *table) fill(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, t.close(ctx)) }()
	if err := t.startGateway(); err != nil {
		return err
	}
	cells := worldCells(t.kind.Rows)
	if _, err := t.outcome(ctx, cell{timeout: LongTimeout}, cells); err != nil { // a relay tests its lookups with a finished refund
		return fmt.Errorf("a refund without any fault: %w", err)
	}
	if t.kind.As != nil {
		if err := t.showDouble(ctx, cells); err != nil {
			return err
		}
	}
	var got, want []any
	for i, c := range cells {
		outcome, err := t.outcome(ctx, c, cells[i+1:])
		if err != nil {
			return fmt.Errorf("fault %q, killed at %q: %w", c.fault, c.crash, err)
		}
		t.count(outcome)
		if got, want = append(got, outcome), append(want, t.kind.Rows[len(t.rows)].Want[len(want)]); len(got) == len(worldCrashes) {
			t.addRow(c.fault, fmt.Sprintf(worldRow, got...), fmt.Sprintf(worldRow, want...))
			got, want = nil, nil
		}
	}
	return nil
}

func (t *table) startGateway() (err error) {
	if t.kind.As != nil {
		err = t.startStandIn()
	} else {
		t.gateway, err = t.World(t.kind.ttl)
	}
	if err != nil {
		return err
	}
	t.gatewayLog, err = harness.OpenOutside(t.WorldFile())
	return err
}

func (t *table) close(ctx context.Context) (err error) {
	for _, o := range []*harness.Outside{t.rail, t.gatewayLog} {
		if o != nil {
			err = errors.Join(err, o.Close())
		}
	}
	t.End(ctx)
	return err
}

func (t *table) addRow(fault, got, want string) {
	name := fmt.Sprintf("%-21s", cmp.Or(fault, t.text("world.none")))
	t.rows = append(t.rows, Step{Text: name, Answer: got, Want: want, OK: got == want, row: true, table: t.kind.Name + ":"})
}

func (t *table) count(outcome string) {
	effects, state, _ := strings.Cut(outcome, " ")
	t.cells++
	switch {
	case effects != "0" && effects != "1":
		t.doubled++
	case effects == "0" && state == "done":
		t.falselyDone++
	}
	if state == "review" {
		t.review++
	}
}

// errNotStaged means that a refund met other faults than its cell's.
var errNotStaged = errors.New("the fault was not staged as planned")

// outcome returns a cell's effects in the world and its ticket's state, such as "1 done". On a busy machine a short time-out
// may run out before the gateway has the request, which is another experiment: the cell is then repeated with a longer one.
// That is decided before the outcome is read, so a wrong outcome is never a reason to repeat.
func (t *table) outcome(ctx context.Context, c cell, later []cell) (string, error) {
	t.refunds++
	key := fmt.Sprintf("refund:ORD-%d", t.refunds)
	err := t.stage(ctx, key, c, later)
	if errors.Is(err, errNotStaged) && c.timeout < LongTimeout {
		t.repeated++
		c.timeout = min(4*c.timeout, LongTimeout)
		return t.outcome(ctx, c, later)
	}
	if err != nil {
		return "", err
	}
	state, err := t.rail.Answer(ctx, "SELECT status FROM outbox WHERE idempotency_key='"+key+"'")
	if err != nil {
		return "", err
	}
	query, args := `SELECT count(*) FROM external_effects_log WHERE effect_key = $1`, []any{key}
	if t.kind.As != nil {
		query, args = sqlStandInRefunds, []any{t.payment(), state}
	}
	effects, err := t.gatewayLog.Query(ctx, query, args...)
	return harness.RowsText(effects) + " " + state, err
}

// stage takes one refund through its fault, its kill and the restart, until its ticket is neither pending nor processing.
func (t *table) stage(ctx context.Context, key string, c cell, later []cell) error {
	next := cell{crash: nextCrash(later), timeout: c.timeout}
	if err := errors.Join(t.setFault(ctx, c.fault), t.useRelay(ctx, cell{crash: cmp.Or(c.crash, next.crash), timeout: c.timeout})); err != nil {
		return err
	}
	if c.crash != "" {
		if err := os.WriteFile(t.trigger(), nil, 0o600); err != nil {
			return err
		}
	}
	if _, err := t.rail.Exec(ctx, SQLRefundOf(key, strings.TrimPrefix(key, "refund:"), t.payment())); err != nil {
		return err
	}
	var killed time.Time
	if c.crash != "" {
		if err := errors.Join(t.awaitDeath(ctx), platform.Remove(t.trigger())); err != nil {
			return err
		}
		killed = time.Now()
		if err := t.useRelay(ctx, next); err != nil {
			return err
		}
	}
	if t.kind.As != nil && t.kind.As.webhooks {
		if err := t.awaitWebhooks(ctx); err != nil {
			return err
		}
	}
	if err := t.poll(ctx, t.rail.Answer, SQLWaiting, "0"); err != nil {
		return err
	}
	return t.checkStaged(ctx, key, c, killed)
}

// nextCrash is the first crash point among cells, or "".
func nextCrash(cells []cell) (point string) {
	for _, c := range cells {
		point = cmp.Or(point, c.crash)
	}
	return point
}

func (t *table) setFault(ctx context.Context, fault string) error {
	switch fault {
	case "":
	case "already-refunded": // the payment stays so
		fault = `"refund:` + fault + `:*"`
	default:
		fault = `"refund:` + fault + `:1"`
	}
	_, err := t.Client.Do(ctx, http.MethodPut, t.gateway.URL+"/faults", `{"faults":[`+fault+`]}`)
	return err
}

// trigger is the file that arms the relay's crash point.
func (t *table) trigger() string { return t.Beside(".armed") }

// useRelay starts a relay with the plan's crash point and time-out, unless the running one has them.
func (t *table) useRelay(ctx context.Context, plan cell) (err error) {
	if t.running != nil {
		if t.plan == plan {
			return nil
		}
		t.running.Kill()
		if err := t.awaitDeath(ctx); err != nil {
			return err
		}
	}
	crash := ""
	if plan.crash != "" {
		crash = plan.crash + "@" + filepath.Base(t.trigger())
	}
	t.plan = plan
	flags := append(TimeoutFlags(plan.timeout), ShortWaits...)
	if t.kind.As == nil {
		flags = t.ToWorld(t.gateway, append(TimeoutFlags(plan.timeout), t.kind.flags...))
	}
	if t.running, err = t.Relay("relay", crash, flags...); err != nil {
		return err
	}
	t.rail, err = harness.OpenOutside(t.File)
	return err
}

func (t *table) awaitDeath(ctx context.Context) error {
	err := errors.Join(t.rail.Close(), t.running.WaitKilled(ctx))
	t.running, t.rail = nil, nil
	return err
}

// The requests of a ticket: when each ended, which for an open one is the kill, and whether an HTTP status came.
const sqlRequests = `SELECT kind, coalesce(ended_at + $3, $2), coalesce(http_status, 0) > 0 FROM attempts
WHERE ticket_id = (SELECT id FROM outbox WHERE idempotency_key = $1) AND kind IN ('send', 'lookup') ORDER BY id`

// The key of a ticket's first send.
const sqlFirstKey = `SELECT coalesce((SELECT wire_key FROM retired_keys WHERE ticket_id = outbox.id ORDER BY seq LIMIT 1), wire_key)
FROM outbox WHERE idempotency_key = $1`

// The fault of the first send with a key or, since WooCommerce takes none, with a payment in its path.
const sqlFirstFault = `SELECT fault FROM requests WHERE method = 'POST' AND at <= $2 AND (key = $1 OR path LIKE '%/' || $3 || '/%') ORDER BY id LIMIT 1`

// clockShift is the milliseconds that turn an attempt's time into the gateway's. PostgreSQL has its own clock, which a
// relay knows only to within a round trip. So a request whose time-out is not to run out gets some slack.
func (t *table) clockShift(ctx context.Context, c cell) (int64, error) {
	if !t.onServer() {
		return 0, nil
	}
	now := time.Now()
	if c.timeout == LongTimeout {
		now = now.Add(LongTimeout)
	}
	shift, err := t.rail.Query(ctx, `SELECT $1 - now_ms()`, now.UnixMilli())
	if err != nil {
		return 0, err
	}
	return shift[0][0].(int64), nil
}

// checkStaged returns errNotStaged unless the fault struck the refund's first send before the relay gave that send up, and
// every other request was answered.
func (t *table) checkStaged(ctx context.Context, key string, c cell, killed time.Time) error {
	shift, err := t.clockShift(ctx, c)
	if err != nil {
		return err
	}
	requests, err := t.rail.Query(ctx, sqlRequests, key, killed.UnixMilli(), shift)
	if err != nil {
		return err
	}
	wireKey, err := t.rail.Query(ctx, sqlFirstKey, key)
	if err != nil {
		return err
	}
	if c.crash == "effect.before_send" && len(requests) > 0 {
		requests = requests[1:] // it never left
	}
	sent := false
	for _, r := range requests {
		kind, ended, answered := r[0], r[1], r[2] == int64(1)
		switch {
		case kind == "send" && !sent:
			sent = true
			struck, err := t.gatewayLog.Query(ctx, sqlFirstFault, harness.RowsText(wireKey), ended, t.payment())
			if err != nil {
				return err
			}
			if harness.RowsText(struck) != c.fault {
				return fmt.Errorf("%w: expected %q in the gateway's log by the end of the first send, found %q", errNotStaged, c.fault, harness.RowsText(struck))
			}
		case !answered:
			return fmt.Errorf("%w: expected an answer to a %s without a fault, found none", errNotStaged, kind)
		}
	}
	return nil
}
