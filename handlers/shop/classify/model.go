package classify

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"comanda/handlers/access/secret"
	"comanda/schema/translate"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/wake"
)

// Options are a Model's. Those after Transport may be left out.
type Options struct {
	DB        *store.DB
	Config    Config            // with a URL, and nothing that Check finds wrong
	Transport http.RoundTripper // the way out
	Log       *slog.Logger      // nil discards
	Now       func() time.Time  // nil means time.Now

	Every time.Duration // from a commit to the search for new orders; 0 means 2 s
	Again time.Duration // before the first try after one that came to nothing; 0 means 1 s. It doubles up to 5 minutes.
}

func (o Options) withDefaults() Options {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Every == 0 {
		o.Every = 2 * time.Second
	}
	if o.Again == 0 {
		o.Again = time.Second
	}
	return o
}

// The bounds of the questions to a model.
const (
	mostTries = 3              // an order
	mostAge   = 24 * time.Hour // since the decision, so that a long absence is not made up for
	mostWait  = 5 * time.Minute
)

// Model asks a model for the classes of decided orders, one at a time.
type Model struct {
	opt    Options
	labels []string
	file   *secret.File
	token  atomic.Pointer[string]

	from     int64         // the rowid of the order that was read last
	wait     time.Duration // the last one after a failure; 0 after an answer
	troubled string        // the kind of the last failure, which the log knows; "" after an answer
}

// Open reads the token's file, if there is one, and asks nothing yet. The error says what to do.
func Open(o Options) (*Model, error) {
	m := &Model{opt: o.withDefaults(), labels: o.Config.labels()}
	if o.Config.TokenFile == "" {
		return m, nil
	}
	var err error
	if m.file, err = secret.Open("token-file in [classify]", o.Config.TokenFile, m.takeToken); err != nil {
		return nil, err
	}
	return m, nil
}

func (m *Model) takeToken(text []byte) error {
	token := strings.TrimSpace(string(text))
	if token == "" || strings.ContainsFunc(token, func(r rune) bool { return r > unicode.MaxASCII || unicode.IsControl(r) || r == ' ' }) {
		return errors.New("it must hold one token of visible ASCII and nothing else: put the model's token into it")
	}
	m.token.Store(&token)
	return nil
}

// Run asks until ctx ends. It is called once.
func (m *Model) Run(ctx context.Context) {
	if m.file != nil {
		go m.file.Watch(wake.With(ctx, m.opt.DB.Jobs()), m.opt.Log)
	}
	m.opt.DB.Jobs().Run(ctx, wake.Job{Own: m.opt.Every, Others: m.opt.Every, Do: m.next})
}

// next asks about one order, and says when to ask about the next.
func (m *Model) next(ctx context.Context, _ wake.Cause) (wait wake.Next) {
	defer func() { // a server that decides orders does not end because of a class
		if p := recover(); p != nil {
			wait = m.failed(ctx, failure{kind: "panic", says: fmt.Sprint(p)})
		}
	}()
	o, found, err := m.oldestUnclassified(ctx)
	switch {
	case err != nil:
		return m.failed(ctx, failure{kind: "file", says: translate.Text(err)})
	case !found:
		return wake.Asleep()
	}
	label, f := m.ask(ctx, o.LineItems)
	if ctx.Err() == nil && (f.kind == "" || f.counts) {
		if err := m.keep(ctx, o, label, f.kind); err != nil {
			f = failure{kind: "file", says: translate.Text(err)}
		}
	}
	if f.kind != "" {
		return m.failed(ctx, f)
	}
	m.answered()
	return wake.In(0)
}

// keep writes the model's label, or that the rules' class stands because of a failure.
func (m *Model) keep(ctx context.Context, o shop.Unclassified, label, failure string) error {
	c := shop.Class{OrderID: o.OrderID, Class: label, ClassifiedBy: "model " + m.opt.Config.Model, Tries: o.Tries + 1}
	if failure != "" {
		c.Class, c.ClassifiedBy, c.Failure = o.Category, "rules", failure
	}
	return m.opt.DB.Update(ctx, func(tx *outbox.Tx) error { return shop.In(tx).SetClass(c) })
}

// oldestUnclassified finds the next order. On a nearly full disk there is none: the room that is left is for orders.
func (m *Model) oldestUnclassified(ctx context.Context) (o shop.Unclassified, found bool, err error) {
	if m.opt.DB.Tight() {
		return o, false, nil
	}
	err = m.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		o, found, err = shop.In(tx).Unclassified(m.from, m.opt.Now().Add(-mostAge).UnixMilli(), mostTries)
		return err
	})
	if err == nil {
		m.from = o.RowID
	}
	return o, found, err
}

// failed tells the log of a new kind of failure, and returns how long the model is left alone. Being stopped is not
// failing.
func (m *Model) failed(ctx context.Context, f failure) wake.Next {
	if ctx.Err() != nil {
		return wake.End()
	}
	if m.troubled != f.kind {
		m.troubled = f.kind
		m.opt.Log.Warn("no class from the model: that of the rules stands, and nothing else depends on it", "model", m.opt.Config.Model, "failure", f.kind, "says", f.says)
	}
	m.wait = min(max(2*m.wait, m.opt.Again), mostWait)
	return wake.Pause(m.wait)
}

func (m *Model) answered() {
	if m.troubled != "" {
		m.opt.Log.Info("classes from the model again", "model", m.opt.Config.Model)
	}
	m.troubled, m.wait = "", 0
}
