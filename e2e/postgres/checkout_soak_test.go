//go:build integration

package postgres

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

const (
	soakRuns          = 600
	soakKills         = 20
	soakFaultyPercent = 6
)

// Each payload names the result on which it relies as its basis.
const soakWorkflow = `
retry-base = "20ms"
retry-max  = "200ms"

[[workflow.checkout.step]]
name         = "reserve"
effect       = "reserve"
undo         = "free"
undo-payload = '{ cart: .input.cart, basis: .result.id }'

[[workflow.checkout.step]]
name         = "charge"
after        = ["reserve"]
effect       = "charge"
payload      = '{ cart: .input.cart, basis: .steps.reserve.id }'
undo         = "void"
undo-payload = '{ cart: .input.cart, basis: .result.id }'

[[workflow.checkout.step]]
name    = "ship"
after   = ["charge"]
effect  = "ship"
payload = '{ cart: .input.cart, basis: .steps.charge.id }'
pivot   = true
`

var soakBasis = map[string]string{"reserve": "", "free": "reserve", "charge": "reserve", "void": "charge", "ship": "charge"}

// The carrier marks its replays with a header. The other effects have remembers-refusals.
const soakMarksReplays = "ship"

// Kills and faulty requests leave no checkout to an operator, and have none compensated wrongly, if the services replay their
// responses.
func TestCheckoutSoak(t *testing.T) {
	testrun.Long(t, "a soak")
	t.Run("SQLite", func(t *testing.T) {
		soakCheckouts(t, shoptest.OnFile(t, e2etest.BuiltProgram(t)))
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		pgtest.Long(t)
		soakCheckouts(t, shoptest.OnURL(t, e2etest.BuiltProgram(t), pgtest.URL(t)))
	})
}

func soakCheckouts(t *testing.T, p *prove.Proof) {
	services := newSoakServices()
	remote := httptest.NewServer(services)
	defer remote.Close()
	settings := soakWorkflow
	for effect := range soakBasis {
		settings += fmt.Sprintf("[effect.%s]\nurl = '%s/%[1]s'\nverbatim = true\nkey-ttl = '24h'\nremembers-refusals = %[3]t\n",
			effect, remote.URL, effect != soakMarksReplays)
	}
	flags := []string{"--config", e2etest.FileWith(t, settings), "--shop", "none"}
	intake := must(p.Serve("", append(flags, "--no-relay")...))(t)

	const batch = soakRuns / soakKills
	dice := rand.New(rand.NewPCG(1, 0))
	for kill := range soakKills {
		for i := range batch {
			const start = `{"effect_type":"checkout","aggregate_id":"cart-%d","idempotency_key":"cart-%[1]d","payload":{"cart":%[1]d}}`
			if err := p.Client.Call(t.Context(), http.MethodPost, intake.URL+"/api/tickets", fmt.Sprintf(start, kill*batch+i), nil); err != nil {
				t.Fatal(err)
			}
		}
		// Every run makes at least three requests, so the batch reaches this one.
		withheld := services.withholdResponse(2*batch + dice.IntN(batch))
		server := must(p.Serve("", flags...))(t)
		must(server.Await(t.Context(), withheld, "the request during which it is killed"))(t)
		server.Kill()
		if err := server.WaitKilled(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	must(p.Serve("", flags...))(t)
	e2etest.Await(t, p.File, `SELECT count(*) FROM runs_v WHERE ended_at IS NOT NULL OR waits_for <> ''`, fmt.Sprint(soakRuns))
	services.judge(t, p)
}

// soakCart is one checkout at its services.
type soakCart struct {
	rejectedBy string // an effect, or ""
	wantWork   string
	wantState  string

	dice    *rand.Rand        // its own, so that other carts don't shift its faults
	work    []string          // the effects that have happened, in order
	results map[string]string // by effect
}

// soakServices store the first outcome under each key, and outlive every kill.
type soakServices struct {
	mu     sync.Mutex
	carts  []*soakCart
	stored map[string]string // by key: an id, or "" for a rejection

	withholdAt int
	withheld   chan string

	requests, faults, replays, faultsAtRejection int
}

func newSoakServices() *soakServices {
	s := &soakServices{stored: map[string]string{}}
	for i := range uint64(soakRuns) {
		c := &soakCart{wantWork: "reserve charge ship", wantState: "completed"}
		switch i % 10 {
		case 2, 7:
			c = &soakCart{rejectedBy: "charge", wantWork: "reserve free", wantState: "rolled_back"}
		case 4:
			c = &soakCart{rejectedBy: "ship", wantWork: "reserve charge void free", wantState: "rolled_back"}
		}
		c.dice = rand.New(rand.NewPCG(2, i))
		c.results = map[string]string{}
		s.carts = append(s.carts, c)
	}
	return s
}

// withholdResponse leaves the nth request from now without a response, and sends its effect on the channel.
func (s *soakServices) withholdResponse(n int) <-chan string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.withholdAt = s.requests + n
	s.withheld = make(chan string, 1)
	return s.withheld
}

// soakFault is a status in place of the response. Without a status the connection breaks.
type soakFault struct {
	afterWork bool
	status    int
}

var soakFaults = []soakFault{{false, 0}, {false, 500}, {false, 503}, {true, 0}, {true, 500}, {true, 504}}

func (s *soakServices) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var sent struct {
		Cart  int
		Basis string
	}
	if err := json.NewDecoder(r.Body).Decode(&sent); err != nil {
		panic(http.ErrAbortHandler) // its sender was killed
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.carts[sent.Cart]
	effect := r.URL.Path[1:]
	key := r.Header.Get("Idempotency-Key")
	isFaulty := c.dice.IntN(100) < soakFaultyPercent
	fault := soakFaults[c.dice.IntN(len(soakFaults))]

	_, isReplay := s.stored[key]
	reachesService := !isFaulty || fault.afterWork
	if reachesService && !isReplay {
		s.stored[key] = c.carryOut(effect, sent.Basis)
	}
	s.requests++
	if s.requests == s.withholdAt {
		s.withheld <- effect
		panic(http.ErrAbortHandler)
	}

	w.Header().Set("Content-Type", "application/json")
	if isFaulty {
		s.faults++
		if effect == c.rejectedBy {
			s.faultsAtRejection++
		}
		if fault.status == 0 {
			panic(http.ErrAbortHandler)
		}
		w.WriteHeader(fault.status)
		fmt.Fprint(w, `{"message":"try later"}`)
		return
	}
	if isReplay {
		s.replays++
		if effect == soakMarksReplays {
			w.Header().Set("Idempotent-Replayed", "true")
		}
	}
	if s.stored[key] == "" {
		w.WriteHeader(http.StatusUnprocessableEntity)
		fmt.Fprint(w, `{"message":"declined"}`)
		return
	}
	fmt.Fprintf(w, `{"id":%q}`, s.stored[key])
}

// carryOut returns the id of the work, or "" for a rejection.
func (c *soakCart) carryOut(effect, basis string) string {
	if basis != c.results[soakBasis[effect]] {
		c.work = append(c.work, fmt.Sprintf("(%s names %q)", effect, basis))
	}
	if effect == c.rejectedBy {
		return ""
	}
	c.work = append(c.work, effect)
	c.results[effect] = fmt.Sprint(effect, "-", c.dice.Uint64())
	return c.results[effect]
}

// judge compares each run with the work that its services have done.
func (s *soakServices) judge(t *testing.T, p *prove.Proof) {
	rows := must(prove.AskOnce(p.File, `SELECT state || ',' || waits_for FROM runs_v ORDER BY id`))(t)
	s.mu.Lock()
	defer s.mu.Unlock()
	var waiting, wrong int
	rightByRejection := map[string]int{}
	for i, row := range strings.Fields(rows) {
		state, waitsFor, _ := strings.Cut(row, ",")
		c := s.carts[i]
		work := strings.Join(c.work, " ")
		switch {
		case waitsFor != "":
			waiting++
			t.Errorf("cart %d waits for an operator after %q: %s", i, work, waitsFor)
		case state != c.wantState, work != c.wantWork:
			wrong++
			t.Errorf("cart %d is %s after %q, want %s after %q", i, state, work, c.wantState, c.wantWork)
		default:
			rightByRejection[c.rejectedBy]++
		}
	}
	if s.faultsAtRejection == 0 {
		t.Error("no fault has put a rejected step in doubt")
	}
	t.Logf("%d runs, %d kills, %d requests, %d faulty (%d at a rejected step), %d replayed responses",
		soakRuns, soakKills, s.requests, s.faults, s.faultsAtRejection, s.replays)
	t.Logf("%d completed, %d rolled back for the card, %d for the parcel, %d left for an operator, %d wrong",
		rightByRejection[""], rightByRejection["charge"], rightByRejection["ship"], waiting, wrong)
	e2etest.Await(t, p.File, `SELECT count(*) FROM outbox WHERE status NOT IN ('done', 'discarded')`, "0")
}
