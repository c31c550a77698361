package triage

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

type transport func(*http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// Copies at once share a question and its place; each waits no longer than it wants to, and the answer is for
// those who asked while it was on its way, not for later ones.
func TestCopiesShareAQuestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var asked atomic.Int64
		answer := make(chan struct{})
		source := NewRemoteCredit(RemoteCreditConfig{URL: "http://lender", AtOnce: 1}, transport(func(r *http.Request) (*http.Response, error) {
			asked.Add(1)
			select {
			case <-answer:
				return &http.Response{StatusCode: 200, Body: io.NopCloser(strings.NewReader(`{"credit_ok":true}`))}, nil
			case <-r.Context().Done():
				return nil, r.Context().Err()
			}
		}))
		q := CreditQuestion{EventID: "E", OrderID: "O", CustomerID: "C", Currency: "MXN"}
		check := func(ctx context.Context) error {
			v, err := source.Check(ctx, q)
			if err != nil {
				return err
			}
			c, err := v(nil)
			if c != (Credit{OK: true, Source: SourceRemote}) {
				t.Errorf("%+v", c)
			}
			return err
		}
		firstCtx, leave := context.WithCancel(t.Context())
		left := make(chan error, 1)
		go func() { left <- check(firstCtx) }()
		synctest.Wait()
		var copies sync.WaitGroup
		for range 49 {
			copies.Go(func() {
				if err := check(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := check(impatient); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("who waits a second: %v", err)
		}
		leave() // who asked first goes away, and the others are answered all the same
		if err := <-left; !errors.Is(err, context.Canceled) {
			t.Errorf("who left: %v", err)
		}
		other := q
		other.EventID = "E2"
		if _, err := source.Check(t.Context(), other); !errors.Is(err, errTooMany) {
			t.Errorf("another event shares the question: %v", err)
		}
		synctest.Wait()
		if n := asked.Load(); n != 1 {
			t.Errorf("%d questions for copies of one event", n)
		}
		close(answer)
		copies.Wait()
		if err := check(t.Context()); err != nil || asked.Load() != 2 {
			t.Errorf("a later copy: %v, %d questions", err, asked.Load())
		}
	})
}

// A source that never answers is given up after 2 s if nothing else is said, and its place is free again.
func TestCreditTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := NewRemoteCredit(RemoteCreditConfig{URL: "http://lender", AtOnce: 1}, transport(func(r *http.Request) (*http.Response, error) {
			<-r.Context().Done()
			return nil, r.Context().Err()
		}))
		for range 3 {
			began := time.Now()
			if v, err := source.Check(t.Context(), CreditQuestion{}); v != nil || err == nil || errors.Is(err, errTooMany) {
				t.Errorf("%v", err)
			}
			if took := time.Since(began); took != 2*time.Second {
				t.Errorf("took %v", took)
			}
		}
	})
}
