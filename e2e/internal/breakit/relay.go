package breakit

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"comanda/e2e/internal/crash"
	"comanda/e2e/internal/harness"
	"comanda/store/platform"
	"comanda/store/wake"
)

// breakSettings are the relay's. %q is the gateway's address.
//
// The preset would also find comanda's own refunds in the payment's list, and so pay once even without a key. Here the list
// keeps only refunds that were made by hand, so the key alone prevents a second payment.
const breakSettings = `[refund]
preset = "stripe"
url = %q
token-file = "lab.token"
concurrency = 1 # the crash point strikes the send that armed it
needs-refs = []
refs = '{ intent: (.refs.payment // "pi_\(.order_id)") }' # the demo's other orders name no payment
listed = '''
{ refunds: [ .body.data[] | select(.metadata.comanda == null)
             | { gateway_id: .id, amount_minor: .amount, currency, at: .created, payment_names: [ .payment_intent ], is: "done" } ] }'''
`

// trigger is the file that arms the relay's crash point.
func (g *BreakIt) trigger() string { return filepath.Join(filepath.Dir(g.file), "kill-after-send") }

// startRelay starts `comanda relay` on the demo's file. It gets SIGKILL after the first send that ends while the trigger exists.
func (g *BreakIt) startRelay(gateway string) (*harness.Child, error) {
	dir := filepath.Dir(g.file)
	if err := platform.Remove(g.trigger()); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	if err := harness.WriteFiles(dir, map[string]string{"lab.token": harness.LabSecrets["lab.token"], "relay.toml": fmt.Sprintf(breakSettings, gateway)}); err != nil {
		return nil, err
	}
	relay, err := harness.Command{Exe: g.exe, Dir: dir, Name: "the relay", Env: []string{crash.CrashVar + "=effect.after_send@" + g.trigger()},
		Args: append([]string{"relay", "--db", g.file, "--config", "relay.toml", "--retry-base", "500ms", "--retry-max", "1s"}, harness.Quick...)}.Start()
	if err != nil && relay != nil {
		if relay.HasDied() { // it reached its crash point before it logged that it was ready
			return relay, nil
		}
		relay.Kill()
		<-relay.Gone
		return nil, err
	}
	return relay, err
}

// keepRelay replaces each relay that ends, as a service manager would, and ends the last one at Close.
func (g *BreakIt) keepRelay(relay *harness.Child, gateway string) {
	for {
		if relay != nil {
			select {
			case <-g.ctx.Done():
				relay.Kill() // its file is about to be removed
				<-relay.Gone
				return
			case <-relay.Gone:
				g.mourn(relay)
			}
		}
		if wake.Sleep(g.ctx, g.pace.gap) != nil {
			return
		}
		if g.pace.hold != nil {
			g.pace.hold()
		}
		var err error
		relay, err = g.startRelay(gateway)
		g.mu.Lock()
		g.relay, g.trouble = relay, err
		g.mu.Unlock()
	}
}

// mourn notes the end of a relay. A kill is told only once the kernel has reported it.
func (g *BreakIt) mourn(relay *harness.Child) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.relay = nil
	if o := g.gateway.fatal; o != nil && relay.HasDied() {
		o.struck, o.killed = time.Now(), relay.PID
	}
	g.gateway.fatal = nil
}
