package inbox

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/shop/triage"
)

// duringMapping are Marks that call a function while the first delivery is mapped.
type duringMapping struct {
	done atomic.Bool
	do   func()
}

func (m *duringMapping) Mark(int64) func(bool) {
	if !m.done.Swap(true) {
		m.do()
	}
	return func(bool) {}
}

func (*duringMapping) LeftMarks() []int64 { return nil }

func TestLaneYieldsOnlyToRequests(t *testing.T) {
	const mapping = time.Millisecond
	for name, c := range map[string]struct {
		waiting      int
		anotherComes bool
		pauses       time.Duration
	}{
		"an isolated webhook":   {waiting: 1},
		"a backlog":             {waiting: passPage},
		"a stream":              {waiting: 1, anotherComes: true, pauses: 1},
		"a stream in a backlog": {waiting: passPage, anotherComes: true, pauses: 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				source := shopSource(t)
				r := newRig(t, source)
				marks := &duringMapping{do: func() {
					if c.anotherComes {
						time.Sleep(mapping)
						r.keep(`{"id":"another",` + line + `}`)
					}
				}}
				r.inbox = New(Options{Director: &triage.Director{DB: r.db}, Sources: []*Source{source}, Marks: marks})
				for i := range c.waiting {
					r.keep(fmt.Sprintf(`{"id":"%d",%s}`, i, line))
				}
				<-r.inbox.bells[source.Name] // as the job does before a round
				began := time.Now()
				(&lane{Inbox: r.inbox, source: source}).round(t.Context(), 0)
				if pauses := time.Since(began) / yieldFor; pauses != c.pauses {
					t.Errorf("%d pauses, want %d", pauses, c.pauses)
				}
				if n := r.count(`SELECT count(*) FROM deliveries WHERE state = 'waiting'`); n != 0 {
					t.Errorf("%d deliveries still wait", n)
				}
			})
		})
	}
}
