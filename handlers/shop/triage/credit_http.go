package triage

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"comanda/handlers/text/strictjson"
)

// RemoteCreditConfig is a credit source outside.
type RemoteCreditConfig struct {
	URL            string        // POSTed to: {"order_id","customer_id","amount","currency"}; answers {"credit_ok":true}
	Timeout        time.Duration // of one question; 0 means 2 s
	Token          string        // sent as a bearer token; "" sends none
	FallbackToBook bool          // ask the local book when there is no answer
	AtOnce         int           // questions at once, beyond which the answer is "not now" at once; 0 means DefaultCreditAtOnce
}

// DefaultCreditAtOnce is RemoteCreditConfig.AtOnce unless it is given.
const DefaultCreditAtOnce = 64

// remoteCredit asks over HTTP. Copies of one event that come at once share a question.
type remoteCredit struct {
	conf   RemoteCreditConfig
	client *http.Client
	slots  chan struct{} // one in it for each question that may be asked now

	mu    sync.Mutex
	asked map[CreditQuestion]*sharedAnswer
}

// sharedAnswer is the answer for all callers with the same question.
type sharedAnswer struct {
	done   chan struct{}
	credit Credit
	err    error
}

// NewRemoteCredit returns a source that asks over HTTP, by rt.
func NewRemoteCredit(c RemoteCreditConfig, rt http.RoundTripper) CreditSource {
	if c.Timeout == 0 {
		c.Timeout = 2 * time.Second
	}
	if c.AtOnce == 0 {
		c.AtOnce = DefaultCreditAtOnce
	}
	r := &remoteCredit{conf: c, slots: make(chan struct{}, c.AtOnce), asked: map[CreditQuestion]*sharedAnswer{}}
	r.client = &http.Client{Transport: rt, Timeout: c.Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	for range c.AtOnce {
		r.slots <- struct{}{}
	}
	return r
}

// errTooMany: as many questions are under way as may be.
var errTooMany = errors.New("too many credit questions at once")

// Check implements CreditSource. An unclear answer is an error, never a yes or a no.
func (r *remoteCredit) Check(ctx context.Context, q CreditQuestion) (Verdict, error) {
	credit, err := r.shared(ctx, q)
	if errors.Is(err, errTooMany) { // the source was not asked, so it was not silent
		return nil, err
	}
	if err != nil {
		if r.conf.FallbackToBook {
			return localBook{SourceSilent}.Check(ctx, q)
		}
		return nil, err
	}
	return Known(credit), nil
}

// shared asks, or waits for the answer to the same question.
func (r *remoteCredit) shared(ctx context.Context, q CreditQuestion) (Credit, error) {
	r.mu.Lock()
	a, underWay := r.asked[q]
	if !underWay {
		select {
		case <-r.slots:
		default:
			r.mu.Unlock()
			return Credit{}, errTooMany
		}
		a = &sharedAnswer{done: make(chan struct{})}
		r.asked[q] = a
		go r.answer(context.WithoutCancel(ctx), q, a) // the first caller may leave while others still wait
	}
	r.mu.Unlock()
	select {
	case <-a.done:
		return a.credit, a.err
	case <-ctx.Done():
		return Credit{}, ctx.Err()
	}
}

func (r *remoteCredit) answer(ctx context.Context, q CreditQuestion, a *sharedAnswer) {
	a.credit, a.err = r.ask(ctx, q)
	r.mu.Lock()
	delete(r.asked, q)
	r.mu.Unlock()
	r.slots <- struct{}{}
	close(a.done)
}

const maxCreditAnswer = 64 << 10

// ask sends one question, once, and reads its answer. Its errors hold nothing that came back: that may repeat
// our address or our token.
func (r *remoteCredit) ask(ctx context.Context, q CreditQuestion) (none Credit, err error) {
	req, err := r.request(ctx, q)
	if err != nil {
		return none, errors.New("the address of the credit source can't be used")
	}
	res, err := r.client.Do(req)
	if err != nil {
		return none, fmt.Errorf("ask for credit: %w", plain(err))
	}
	defer res.Body.Close()
	if res.StatusCode < 200 || res.StatusCode > 299 { // its body is not read: that of a 101 ends at no time-out
		return none, fmt.Errorf("the credit source answered %d", res.StatusCode)
	}
	answer, err := io.ReadAll(io.LimitReader(res.Body, maxCreditAnswer+1))
	if err != nil {
		return none, fmt.Errorf("read the credit answer: %w", plain(err))
	}
	if len(answer) > maxCreditAnswer {
		return none, errors.New("the credit answer is too long")
	}
	return readCredit(answer)
}

func (r *remoteCredit) request(ctx context.Context, q CreditQuestion) (*http.Request, error) {
	body := `{"order_id":` + strictjson.Text(q.OrderID) + `,"customer_id":` + strictjson.Text(q.CustomerID) +
		`,"amount":` + q.Amount.String() + `,"currency":` + strictjson.Text(q.Currency)
	if q.Unpaid {
		body += `,"unpaid":true`
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, r.conf.URL, strings.NewReader(body+"}"))
	if err != nil {
		return nil, err
	}
	req.GetBody = nil // with it net/http may send again by itself
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Accept", "application/json")
	req.Header.Set("User-Agent", "comanda")
	if r.conf.Token != "" {
		req.Header.Set("Authorization", "Bearer "+r.conf.Token)
	}
	return req, nil
}

// readCredit wants one JSON object in which credit_ok stands once and is true or false. "known": false beside it says that
// the source does not know the customer.
func readCredit(answer []byte) (c Credit, err error) {
	fields, err := strictjson.Object(answer, "credit_ok")
	if err != nil {
		return c, errors.New("the credit answer is not one clear JSON object")
	}
	ok, isBool := fields["credit_ok"].(bool)
	unknown := fields["known"] == false
	if !isBool && !unknown {
		return c, errors.New("the credit answer does not say whether there is credit")
	}
	return Credit{OK: ok, Source: SourceRemote, Unknown: unknown}, nil
}

// plain strips an error for the log: url.Error names the address, and net/http quotes an answer that is not HTTP.
func plain(err error) error {
	var timed interface{ Timeout() bool }
	var op *net.OpError
	var cert *tls.CertificateVerificationError
	switch {
	case errors.As(err, &timed) && timed.Timeout():
		return errors.New("no answer in time")
	case errors.As(err, &op):
		return op
	case errors.As(err, &cert):
		return cert
	}
	return errors.New("the connection broke, or the answer is not HTTP")
}
