package queue_test

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/relay/queue"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/views"
)

// errand is the input of a random run, and says what its steps do.
type errand struct {
	N       int
	Skips   bool
	Items   []int
	Rejects string // the effect that does
}

type errandItem struct{ Item int }

// errandTasks has steps of each kind that plain work stores, and a rollback, which it leaves to other transactions.
func errandTasks() (*queue.Workflow[errand, int], []queue.Task) {
	inTx := func(name string) *queue.Effect[errand] {
		return queue.NewTxEffect(name, func(_ context.Context, _ *sql.Tx, t queue.Ticket[errand]) (int, error) {
			if t.Payload.Rejects == name {
				return 0, queue.ErrPermanent
			}
			return t.Payload.N, nil
		}, nil)
	}
	flow := &queue.Workflow[errand, int]{Name: "errand", Deadline: time.Hour, Output: ".steps.last + 1", OnEnd: nothing[map[string]any]("ended"), Steps: []queue.Step{
		{Name: "first", Do: inTx("first"), FailWhen: ".result < 0", Undo: inTx("back"), UndoPayload: ".input"},
		{Name: "maybe", After: []string{"first"}, Do: nothing[errand]("maybe"), When: ".input.Skips | not"},
		{Name: "each", After: []string{"first"}, Do: nothing[errandItem]("each"), Each: ".input.Items", Payload: "{Item: .item}"},
		{Name: "last", After: []string{"maybe", "each"}, Do: inTx("last"), Pivot: true},
		{Name: "tell", After: []string{"last"}, Do: nothing[errand]("tell")},
	}}
	return flow, []queue.Task{flow, nothing[errand]("alone")}
}

// Every column that does not depend on ids, times or the order of the runs. Of sequence numbers the order counts.
const sqlErrandRows = `SELECT string_agg(line, E'\n' ORDER BY line) FROM (
	SELECT concat_ws(' ', idempotency_key, to_jsonb(o) - '{id,created_at,processed_at,claimed_at,seq,claimed_seq,ended_seq,due_at}'::text[]
		- CASE effect_type WHEN 'ended' THEN '{payload,wire_body}' ELSE '{}' END::text[],
		0 < seq AND seq < claimed_seq AND claimed_seq < ended_seq, claimed_at IS NULL, processed_at IS NULL,
		(SELECT jsonb_agg(to_jsonb(a) - '{id,ticket_id,claim_token,begun_at,ended_at,seq,ended_seq,boot,boot_ms,ended_boot_ms}'::text[]
			|| jsonb_build_object('in order', o.claimed_seq < a.seq AND a.seq < a.ended_seq AND a.ended_seq < o.ended_seq AND a.boot <> ''))
			FROM attempts AS a WHERE ticket_id = o.id),
		(SELECT to_jsonb(l) - '{created_at,seq}'::text[] || jsonb_build_object('with its end', l.seq = o.ended_seq) FROM ledger AS l WHERE effect_key = o.idempotency_key),
		(SELECT to_jsonb(r) - '{id,version,started_at,ended_at,ended_seq}'::text[] || jsonb_build_object('dated', r.ended_seq > o.ended_seq AND r.ended_at >= r.started_at)
			FROM runs AS r WHERE r.id = o.id),
		(SELECT jsonb_agg(to_jsonb(s) - '{run_id,ticket_id}'::text[] || jsonb_build_object('key', (SELECT idempotency_key FROM outbox WHERE id = s.ticket_id))
			ORDER BY step, undo, item) FROM run_steps AS s WHERE run_id = o.id),
		(SELECT count(*) FROM run_timers WHERE run_id = o.id)) AS line FROM outbox AS o
	UNION ALL SELECT c::text FROM comanda_ticket_counts AS c WHERE n <> 0
	UNION ALL SELECT c::text FROM comanda_run_counts AS c WHERE n <> 0) AS lines`

func ask(t *testing.T, url, query string) string {
	t.Helper()
	return must(pglab.Ask(t.Context(), url, query))
}

// runErrands has two processes carry out seeded work that comes by Go and by INSERT. It returns the rows, and the share of the tickets
// whose ledger row plain work has written.
func runErrands(t *testing.T, seed uint64, setUp string) (rows []string, plainShare float64) {
	url := pgtest.URL(t)
	application := must(sql.Open("pgx", url))
	t.Cleanup(func() { noError(t, application.Close()) })
	var queues []*queue.Queue
	var flows []*queue.Workflow[errand, int]
	for range 2 {
		flow, tasks := errandTasks()
		queues, flows = append(queues, open(t, queue.Config{Database: url, AppDB: application, Tasks: tasks})), append(flows, flow)
	}
	ask(t, url, `CREATE TABLE plainly (key text); CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
		$$ BEGIN INSERT INTO plainly SELECT NEW.effect_key WHERE current_setting('comanda.plain', true) = 'on'; RETURN NULL; END $$;
		CREATE TRIGGER note AFTER INSERT ON ledger FOR EACH ROW EXECUTE FUNCTION note(); `+setUp)
	watch := follow(t, url)
	var clients sync.WaitGroup
	for client, q := range queues {
		q.Start()
		clients.Go(func() {
			r := rand.New(rand.NewPCG(seed, uint64(client)))
			for i := range 20 {
				key := fmt.Sprintf("e%d-%d", client, i)
				input := errand{N: i, Skips: r.IntN(2) == 0, Items: make([]int, r.IntN(3)), Rejects: []string{"first", "last", "", "", "", "", "", ""}[r.IntN(8)]}
				var err error
				if kind := r.IntN(4); kind < 2 {
					const insert = `INSERT INTO outbox (effect_type, aggregate_id, idempotency_key, payload) VALUES ($1, $2, $2, $3)`
					_, err = application.Exec(insert, []string{"errand", "alone"}[kind], key, fmt.Sprintf(`{"N":%d,"Skips":true,"Items":[1],"Rejects":""}`, i))
				} else if _, err = flows[client].Run(q, key).Start(t.Context(), nil, input, nil); err == nil {
					_, _ = flows[client].Run(q, key).Await(t.Context()) // its rows tell how it has ended
				}
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	clients.Wait()
	testrun.Await(t, "all work to end", func() bool {
		watch()
		return ask(t, url, `SELECT (SELECT count(*) FROM outbox WHERE status IN ('pending', 'processing')) + (SELECT count(*) FROM runs WHERE ended_at IS NULL)`) == "0"
	})
	wantEnds := strings.Fields(ask(t, url, `SELECT string_agg(ended_seq::text, ' ') FROM attempts WHERE kind = 'send'`))
	testrun.Await(t, "a follower to tell of each attempt's end", func() bool {
		told := watch()
		return !slices.ContainsFunc(wantEnds, func(seq string) bool { return !told[seq] })
	})
	must(fmt.Sscan(ask(t, url, `SELECT (SELECT count(*) FROM plainly)::float / count(*) FROM ledger`), &plainShare))
	return strings.Split(ask(t, url, sqlErrandRows), "\n"), plainShare
}

// follow returns a function that lets a follower catch up, and returns the sequence numbers that it has told so far.
func follow(t *testing.T, url string) func() map[string]bool {
	database := must(store.Open(t.Context(), url, db.Options{MustExist: true, Readers: 1}))
	t.Cleanup(func() { noError(t, database.Close()) })
	follower, told := must(database.Views.Follow(t.Context(), -1)), map[string]bool{}
	return func() map[string]bool {
		noError(t, follower.Next(t.Context(), func(changes []views.Change) error {
			for _, c := range changes {
				told[fmt.Sprint(c.Seq)] = true
			}
			return nil
		}))
		return told
	}
}

func TestPlainWorkWritesTheSameRows(t *testing.T) {
	pgtest.Long(t)
	const (
		refuseAll = `CREATE OR REPLACE FUNCTION comanda_plain_lock() RETURNS void LANGUAGE plpgsql AS $$ BEGIN PERFORM overtaken(); END $$; `
		others    = `INSERT INTO ordered_types VALUES ('other'); UPDATE shop SET name = 'centro'`
	)
	for seed := range uint64(2) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			want, share := runErrands(t, seed, refuseAll+others)
			if share > 0 {
				t.Fatalf("%.2f of the tickets were plain work where all of it is refused", share)
			}
			got, share := runErrands(t, seed, others)
			if share < 0.5 {
				t.Errorf("only %.2f of the tickets were plain work", share)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("the rows (-without +with plain work):\n%s", diff)
			}
		})
	}
}

// Polls and heartbeats have other sessions. The first checkouts prepare statements, so the best of some tries counts.
func TestStatementsOfPlainWork(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	url := pgtest.URL(t) + "&sslmode=disable"
	own, theirs := pgtest.Proxy(t, url), pgtest.Proxy(t, url)
	own.CountOnly("SET comanda.plain = on")
	application := must(sql.Open("pgx", theirs.URL()))
	defer application.Close()
	inTx := func(name string) queue.Task {
		return queue.NewTxEffect(name, func(context.Context, *sql.Tx, queue.Ticket[errand]) (int, error) { return 1, nil }, nil)
	}
	checkout := &queue.Workflow[errand, struct{}]{Name: "checkout", Steps: []queue.Step{
		{Name: "charge", Do: inTx("charge"), Undo: inTx("back"), UndoPayload: ".input"},
		{Name: "take", After: []string{"charge"}, Do: inTx("take"), Pivot: true},
	}}
	q := open(t, queue.Config{Database: own.URL(), AppDB: application, Tasks: []queue.Task{checkout}})
	defer func() { noError(t, q.Close()) }()
	q.Start()
	wantOwn, wantTheirs := pglab.Count{Trips: 3, Statements: 22}, pglab.Count{Trips: 14}
	var got, gotTheirs pglab.Count
	runs := 0
	seen := func() string { return fmt.Sprintf("comanda's %+v, and the application's %+v", got, gotTheirs) }
	testrun.Wait{Seen: seen}.Await(t, "a checkout that prepares nothing", func() bool {
		runs++
		run := checkout.Run(q, fmt.Sprint(runs))
		gotTheirs = theirs.CountOf(func() {
			got = own.CountOf(func() {
				must(run.Start(t.Context(), nil, errand{}, nil))
				must(run.Await(t.Context()))
			})
		})
		return got == wantOwn && gotTheirs.Trips == wantTheirs.Trips
	})
}
