package breakit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/schema/book"
	"comanda/schema/breakit"
	"comanda/store/wake"
)

// breakPace is the game's timing and its bounds.
type breakPace struct {
	order time.Duration // between two orders of the flow
	step  time.Duration // between two counts of one order, so that the eye can follow
	gap   time.Duration // for which a fault stays in sight before it is mended
	run   int           // orders that flow after the last press
	most  int           // orders in all

	hold func() // if set, a fault lasts beyond gap until it returns, so that a slow test can't miss the fault
}

var visitorsPace = breakPace{order: 2500 * time.Millisecond, step: 600 * time.Millisecond, gap: 3 * time.Second, run: 100, most: 1000}

// breakOrder is an order of the game, and the faults that its refund has met.
type breakOrder struct {
	id, amount string
	button     breakit.Button
	struck     time.Time // when the button's fault happened
	killed     int       // the relay's process id
	denied     bool      // its refund by hand was called another one
}

func (o *breakOrder) payment() string { return "pi_" + o.id }

// BreakIt is the game "Break it" on a demo's file. Until its first button is pressed it has no process, port or file, and the
// demo's refunds are simulated. From then on they go to the stand-in for Stripe, by a child `comanda relay`.
type BreakIt struct {
	exe, file string
	pace      breakPace
	client    *harness.Client
	ctx       context.Context // ends with the demo, or at Close
	stop      context.CancelFunc
	running   sync.WaitGroup

	mu            sync.Mutex // the gateway's door takes it too, so no refund overtakes the press that has sent its order
	base          string     // the appliance's address
	gateway       *breakGateway
	ledger        *harness.Outside
	relay         *harness.Child // nil while none runs
	orders        []*breakOrder  // that are owed a refund; the demo's other orders are not counted
	sent          int
	left          int // orders that may still flow
	away, keyless bool
	pressed       breakit.Button  // the last one
	subject       *breakOrder     // the newest order that it concerns, or nil
	taken         []breakit.Press // the newest ones that had a form's id
	trouble       error           // the next press clears it
}

// NewBreakIt prepares the game on a demo's file, in whose directory it will put its own. exe is this program. Call Opened before
// the first press, and Close before the directory is removed.
func NewBreakIt(ctx context.Context, exe, file string) *BreakIt {
	g := &BreakIt{exe: exe, file: file, pace: visitorsPace, client: harness.NewClient()}
	g.ctx, g.stop = context.WithCancel(ctx)
	return g
}

// Game returns g as the console takes it.
func (g *BreakIt) Game() breakit.Game { return g }

// Opened gives the game the address of the appliance that serves its file.
func (g *BreakIt) Opened(base string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.base = base
}

// Close ends the flow, the relay and the gateway.
func (g *BreakIt) Close() error {
	g.stop()
	g.mu.Lock() // waits for a press under way; later ones start nothing
	gateway := g.gateway
	g.mu.Unlock()
	g.running.Wait()
	g.client.Close()
	if gateway == nil {
		return nil
	}
	return errors.Join(gateway.close(), g.ledger.Close())
}

// keptPresses is how many presses are remembered, so that their repeats do nothing.
const keptPresses = 64

// Press implements breakit.Game.
func (g *BreakIt) Press(p breakit.Press) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	act := g.actOf(p)
	switch {
	case act == nil:
		return breakit.ErrNoButton
	case slices.Contains(g.taken, p):
		return nil
	case p.Form != "":
		g.taken = append(g.taken[max(0, len(g.taken)+1-keptPresses):], p)
	}
	g.left, g.pressed, g.subject = g.pace.run, p.Button, nil
	if g.trouble = g.begin(); g.trouble == nil {
		g.trouble = act()
	}
	return nil
}

func (g *BreakIt) actOf(p breakit.Press) func() error {
	switch b := p.Button; {
	case b == breakit.Start, b == breakit.Back && !g.away, b == breakit.KeyOn && !g.keyless: // nothing comes back that was not gone
		return func() error { g.pressed = breakit.Start; return nil }
	case b == breakit.Twice, b == breakit.Kill, b == breakit.Lie, b == breakit.ByHand:
		return func() (err error) { g.subject, err = g.sell(b); return err }
	case b == breakit.Yes:
		return func() error { return g.answerYes(p.Order) }
	case b == breakit.Away, b == breakit.Back:
		return func() error {
			g.away = b == breakit.Away
			if len(g.orders) > 0 {
				g.subject = g.orders[len(g.orders)-1]
			}
			return nil
		}
	case b == breakit.KeyOff, b == breakit.KeyOn:
		return func() error { g.keyless = b == breakit.KeyOff; return nil }
	}
	return nil
}

// begin starts the gateway, the relay and the flow, unless they run.
func (g *BreakIt) begin() (err error) {
	switch {
	case g.ctx.Err() != nil || g.base == "":
		return errors.New("the demo is starting or stopping")
	case g.gateway != nil:
		return nil
	}
	if err := g.client.Credit(g.ctx, g.base, breakCustomer, "0"); err != nil {
		return err
	}
	if g.ledger, err = harness.OpenOutside(g.file); err != nil {
		return err
	}
	gateway, err := openBreakGateway(g)
	if err != nil {
		return errors.Join(err, g.ledger.Close())
	}
	// The relay's start makes the refunds real. Before it, the demo's own relay would simulate them.
	if g.relay, err = g.startRelay(gateway.url); err != nil {
		return errors.Join(err, gateway.close(), g.ledger.Close())
	}
	g.gateway = gateway
	first := g.relay
	g.running.Go(func() { g.keepRelay(first, gateway.url) })
	g.running.Go(g.flow)
	return nil
}

// flow sends orders until Close.
func (g *BreakIt) flow() {
	for wait := g.pace.step; wake.Sleep(g.ctx, wait) == nil; wait = g.pace.order {
		g.mu.Lock()
		if g.left > 0 && !g.faultInSight() {
			g.left--
			_, err := g.sell("")
			g.trouble = cmp.Or(g.trouble, err)
		}
		g.mu.Unlock()
	}
}

// faultInSight holds the flow after a kill or a lie, so that the counts show that fault alone.
func (g *BreakIt) faultInSight() bool {
	o := g.subject
	return o != nil && !g.away && (g.pressed == breakit.Kill || g.pressed == breakit.Lie) && (o.struck.IsZero() || time.Since(o.struck) < 2*g.pace.gap)
}

// breakCustomer has a limit of 0, so that no refund waits for a person.
const breakCustomer = "CUS-LAB"

// sell sends an order of a customer without credit, whose money must go back. After the last order it returns nil.
func (g *BreakIt) sell(b breakit.Button) (*breakOrder, error) {
	if g.sent == g.pace.most {
		return nil, nil
	}
	g.sent++
	// Each amount differs, or comanda would take two orders for twins.
	o := &breakOrder{id: fmt.Sprint("LAB", g.sent), amount: fmt.Sprintf("%d.00", 180+g.sent*37%1009), button: b}
	body := strings.TrimSuffix(harness.OrderBody("EVT-"+o.id, o.id, breakCustomer, o.amount, harness.Line{SKU: "CF-ARA-500", Quantity: 1}), "}") + fmt.Sprintf(`,"refs":{"payment":%q}}`, o.payment())
	a, err := g.client.Order(g.ctx, g.base, body)
	if err != nil {
		return nil, err
	}
	if a.Body.Decision != "refund" {
		return nil, fmt.Errorf("%s was to be refunded, and comanda answered %s", o.id, a)
	}
	g.orders = append(g.orders, o)
	switch b {
	case breakit.Twice:
		if a, err = g.client.Order(g.ctx, g.base, body); err == nil && a.Body.Status != "duplicate" {
			err = fmt.Errorf("%s came twice, and comanda answered %s", o.id, a)
		}
	case breakit.ByHand:
		err = g.gateway.tell(http.MethodPost, "/by-hand", fmt.Sprintf(`{"payment":%q,"amount":%q}`, o.payment(), o.amount))
	}
	return o, err
}

// answerYes answers an order's question through the API, as its own page would.
func (g *BreakIt) answerYes(orderID string) error {
	books, err := g.readBooks(g.ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(g.orders, func(o *breakOrder) bool { return o.id == orderID && books.asks(o) })
	if i < 0 { // it has been answered
		g.pressed = breakit.Start
		return nil
	}
	g.subject = g.orders[i]
	var s book.Statement
	order := g.base + "/api/orders/" + g.subject.id
	if err := g.client.Call(g.ctx, http.MethodGet, order+"/statement", "", &s); err != nil || len(s.Questions) == 0 {
		return err
	}
	if g.subject.denied = !slices.Contains(s.Questions[0].Answers, book.ActYes); g.subject.denied {
		return nil
	}
	return g.client.Call(g.ctx, http.MethodPost, order+"/acts", fmt.Sprintf(`{"id":"yes","do":"yes","question":%q}`, s.Questions[0].ID), nil)
}
