//go:build integration

package postgres

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

const (
	jobsAtOnce = 3
	jobKills   = 8
	jobBatch   = 30
)

// A job ends with close or with abort, so the service knows which jobs are under way.
const jobWorkflow = `
retry-base = "20ms"
retry-max  = "200ms"
[workflow.job]
max-runs    = %d
max-runs-by = '.input.account'
step = [
  { name = "open", effect = "open", undo = "abort", undo-payload = '.input' },
  { name = "work", effect = "work", after = ["open"], undo = "revert", undo-payload = '.input' },
  { name = "close", effect = "close", after = ["work"], pivot = true },
]
[effect-defaults]
verbatim = true
key-ttl = "24h"
concurrency = 4
[effect]
`

const accountsOverTheLimit = `SELECT exclusive_to, count(*) FROM runs WHERE ended_at IS NULL AND queue_place = 0
	GROUP BY exclusive_to HAVING count(*) > %d`

// Two relays that are killed in turn never give an account more than max-runs runs at once, and leave no run in a queue.
func TestMaxRunsThroughKills(t *testing.T) {
	testrun.Long(t, "kills relays")
	t.Run("SQLite", func(t *testing.T) {
		limitJobs(t, shoptest.OnFile(t, e2etest.BuiltProgram(t)))
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		pgtest.Long(t)
		limitJobs(t, shoptest.OnURL(t, e2etest.BuiltProgram(t), pgtest.URL(t)))
	})
}

func limitJobs(t *testing.T, p *prove.Proof) {
	service := &jobService{statuses: map[string]int{}, steps: map[int][]string{}, underWay: map[int]string{}}
	remote := httptest.NewServer(service)
	defer remote.Close()
	defer service.release()
	settings := fmt.Sprintf(jobWorkflow, jobsAtOnce)
	for _, effect := range []string{"open", "work", "close", "revert", "abort"} {
		settings += fmt.Sprintf("%s = { url = '%s/%[1]s', remembers-refusals = true }\n", effect, remote.URL)
	}
	config := e2etest.FileWith(t, settings)
	intake := must(p.Serve("", "--config", config, "--shop", "none", "--no-relay"))(t)
	startRelay := func() *harness.Child { return must(p.Relay("relay", "", "--config", config))(t) }
	relays := []*harness.Child{startRelay(), startRelay()}
	add := func(effectType, key string, job int, payload string) {
		const ticket = `{"effect_type":%q,"aggregate_id":"job-%d","idempotency_key":"%s-%[2]d","payload":%[4]s}`
		body := fmt.Sprintf(ticket, effectType, job, key, payload)
		must(0, p.Client.Call(t.Context(), http.MethodPost, intake.URL+"/api/tickets", body, nil))(t)
	}
	cancelled := map[int]bool{}
	cancel := func(job int) {
		if !cancelled[job] {
			add("comanda.cancel", "cancel", job, fmt.Sprintf(`{"run":"job-%d"}`, job))
		}
		cancelled[job] = true
	}

	dice := rand.New(rand.NewPCG(1, 0))
	accounts := []string{"burst", "burst", "burst", "burst", "ana", "bea"}
	for round := range jobKills {
		held := service.holdFrom(1 + dice.IntN(jobBatch))
		for job := round * jobBatch; job < (round+1)*jobBatch; job++ {
			add("job", "job", job, fmt.Sprintf(`{"job":%d,"account":%q}`, job, accounts[dice.IntN(len(accounts))]))
		}
		victim := relays[round%2]
		must(victim.Await(t.Context(), held, "the request during which it is killed"))(t)
		cancel((round+1)*jobBatch - 1) // mostly queued
		for _, job := range service.jobsUnderWay() {
			if job%3 == 0 {
				cancel(job)
			}
		}
		over := must(prove.AskOnce(p.File, fmt.Sprintf(accountsOverTheLimit, jobsAtOnce)))(t)
		if over != harness.NoRow {
			t.Errorf("the database has too many runs under way: %s", over)
		}
		victim.Kill()
		must(0, victim.WaitKilled(t.Context()))(t)
		service.release()
		relays[round%2] = startRelay()
	}
	const unfinished = `SELECT state, waits_for, queued FROM runs_v WHERE ended_at IS NULL OR waits_for <> ''`
	e2etest.Await(t, p.File, `SELECT count(*) FROM runs_v`, fmt.Sprint(jobKills*jobBatch))
	e2etest.Await(t, p.File, unfinished, harness.NoRow)
	service.judge(t, cancelled)
}

func jobIsRejected(job int) bool { return job%7 == 0 }

// jobService stores the first status under each key, and checks the limit whenever a job opens.
type jobService struct {
	mu       sync.Mutex
	statuses map[string]int   // by key
	steps    map[int][]string // by job: the effects that have happened
	underWay map[int]string   // the accounts, by job
	peak     int              // the most jobs that one account has had under way

	untilHold int
	held      chan string
	released  chan struct{} // nil unless responses are held
}

// holdFrom holds every response from the nth request on, until release. The channel reports that request.
func (s *jobService) holdFrom(n int) <-chan string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.untilHold = n
	s.held = make(chan string, 1)
	return s.held
}

func (s *jobService) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.released != nil {
		close(s.released)
	}
	s.released = nil
}

func (s *jobService) jobsUnderWay() []int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.underWay))
}

func (s *jobService) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var sent struct {
		Job     int
		Account string
	}
	err := json.NewDecoder(r.Body).Decode(&sent)
	if err != nil {
		panic(http.ErrAbortHandler) // its sender was killed
	}
	key := r.Header.Get("Idempotency-Key")
	s.mu.Lock()
	if s.statuses[key] == 0 {
		s.statuses[key] = s.carryOut(r.URL.Path[1:], sent.Job, sent.Account)
	}
	s.untilHold--
	if s.untilHold == 0 {
		s.released = make(chan struct{})
		s.held <- key
	}
	status := s.statuses[key]
	released := s.released
	s.mu.Unlock()
	if released != nil {
		<-released
	}
	w.WriteHeader(status)
}

func (s *jobService) carryOut(effect string, job int, account string) (status int) {
	if effect == "work" && jobIsRejected(job) {
		return http.StatusUnprocessableEntity
	}
	s.steps[job] = append(s.steps[job], effect)
	switch effect {
	case "open":
		s.underWay[job] = account
		rivals := 0
		for _, other := range s.underWay {
			if other == account {
				rivals++
			}
		}
		s.peak = max(s.peak, rivals)
	case "close", "abort":
		delete(s.underWay, job)
	}
	return http.StatusOK
}

func (s *jobService) judge(t *testing.T, cancelled map[int]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.peak != jobsAtOnce {
		t.Errorf("an account has had %d jobs under way at most, want %d", s.peak, jobsAtOnce)
	}
	histories := map[string]int{}
	for job := range jobKills * jobBatch {
		want := []string{"open work close"}
		if jobIsRejected(job) {
			want = []string{"open abort"}
		}
		if cancelled[job] {
			want = append(want, "", "open abort", "open work revert abort")
		}
		got := strings.Join(s.steps[job], " ")
		histories[got]++
		if !slices.Contains(want, got) {
			t.Errorf("job %d has had %q, want one of %q", job, got, want)
		}
	}
	if histories[""] == 0 {
		t.Error("no job was cancelled before its first step")
	}
	t.Logf("%d cancellations; jobs by their steps: %#v", len(cancelled), histories)
}
