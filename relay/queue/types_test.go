package queue

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"comanda/effects"
	"comanda/store/lab/testrun"
)

type cents int64

func (c *cents) UnmarshalText([]byte) error { return nil }

type tree struct {
	At       time.Time
	Children []tree
	own      cents //lint:ignore U1000 encoding/json never sees it
}

func registryOf(t *testing.T, tasks ...Task) *registry {
	t.Helper()
	r := newRegistry(Config{Tasks: tasks}.withDefaults(), new(effects.Network))
	if err := r.err(); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestFastPathsFollowThePayloadsType(t *testing.T) {
	endpoint := Endpoint{URL: "https://service.example/"}
	for want, tasks := range map[string][]Task{
		"claimed by SQL": {NewHTTPEffect[any]("a", endpoint, nil), NewHTTPEffect[json.RawMessage]("b", endpoint, nil),
			idle[any]("c", nil), idle[tree]("d", nil)},
		"checked under the lock":  {NewHTTPEffect[order]("a", endpoint, nil)},
		"checked outside of that": {NewHTTPEffect[[]cents]("a", endpoint, nil), idle[struct{ A map[cents]int }]("b", nil), idle[*cents]("c", nil)},
	} {
		for _, remote := range registryOf(t, tasks...).assembled.Remotes {
			got := "checked outside of that"
			if remote.PlainRequests {
				got = "checked under the lock"
			}
			if remote.Template != nil {
				got = "claimed by SQL"
			}
			if got != want {
				t.Errorf("effect %s is %s, want %s", remote.Name, got, want)
			}
		}
	}
}

func TestMissingFields(t *testing.T) {
	type Card struct{ Number string }
	type Common struct {
		ID string `json:"id"`
	}
	type Charge struct {
		Common
		Amount int     `json:"amount"`
		Card   Card    `json:"card"`
		Coupon *string `json:"coupon"`
		Note   string  `json:"note,omitempty"`
		Tip    int     `json:"tip,omitzero"`
	}
	type Cart struct {
		ID    string `json:"id"`
		Cents int    `json:"cents"`
		Card  Card   `json:"card"`
		Lines []Card `json:"lines"`
		Extra any    `json:"extra"`
	}
	charge := idle[Charge]("charge", nil)
	missing := func(s Step) (names []string) {
		s.Name = "a"
		for _, text := range registryOf(t, &Workflow[Cart, any]{Name: "w", Steps: []Step{s}}).missingFields {
			_, rest, _ := strings.Cut(text, "has no member ")
			name, _, _ := strings.Cut(rest, ",")
			names = append(names, name)
		}
		return names
	}
	for payload, want := range map[string]string{
		`{id: .input.id, amount: .input.cents, card: .input.card}`: "[]",
		`{id: .input.id, amuont: .input.cents, card: .input.card}`: "[amount]",
		``:                                       "[amount]",
		`.input + {AMOUNT: 1}`:                   "[]",
		`.input + {amuont: 1}`:                   "[amount]",
		`.input | {id, card, "amount": 1}`:       "[]",
		`.input | {id, amount: 1, card: {n: 1}}`: "[card.Number]",
		`1 as $amount | .input + {$amount}`:      "[]",
		`1 as $a | .input`:                       "[amount]",
		`if .input.id then .input else .input + {amount: 1} end`: "[]",
		`if .input.id then .input else {id: 1} end`:              "[amount]",
		`.input + {(.input.id): 1}`:                              "[]",
		`.input + .input.extra`:                                  "[]",
		`.input | with_entries(.)`:                               "[]",
		`.input | .amount = 1`:                                   "[]",
	} {
		got := fmt.Sprint(missing(Step{Do: charge, Payload: payload}))
		if got != want {
			t.Errorf("%s lacks %s, want %s", payload, got, want)
		}
	}
	anything := idle[any]("any", nil)
	for want, step := range map[string]Step{
		"[amount card id]": {Do: charge, Each: ".input.lines"},
		"[input.amount]":   {Do: anything, Undo: idle[Undo[Charge, struct{}]]("undo", nil)},
		"[amount card]":    {Do: anything, Undo: charge, UndoPayload: "{id: .input.id}"},
		"[amount]":         {Do: &Workflow[Charge, any]{Name: "child", Steps: []Step{{Name: "b", Do: charge}}}},
	} {
		got := fmt.Sprint(missing(step))
		if got != want {
			t.Errorf("%s is lacking, want %s", got, want)
		}
	}
}

func TestEmbeddedFieldsGoByTheirJSONNames(t *testing.T) {
	type First struct {
		X int `json:"x"`
		Z int
	}
	type Second struct{ Z int }
	type Both struct {
		First
		Second
		X int `json:"y"`
	}
	steps := []Step{{Name: "a", Do: idle[Both]("both", nil), When: ".input.x"}, {Name: "b", Do: idle[Both]("other", nil), Payload: "{y: 1}"}}
	missing := registryOf(t, &Workflow[Both, any]{Name: "w", Steps: steps}).missingFields
	if len(missing) != 1 || !strings.Contains(missing[0], "step b: Payload has no member x") {
		t.Errorf("%q", missing)
	}
}

func TestOnlyStrictRefusesAMissingField(t *testing.T) {
	w := &Workflow[struct{ Cents int }, any]{Name: "w", Steps: []Step{{Name: "pay", Do: idle[struct{ Amount int }]("pay", nil)}}}
	var log testrun.Log
	config := Config{Database: filepath.Join(t.TempDir(), "q.db"), Tasks: []Task{w}, Strict: true}
	config.Logger = slog.New(slog.NewTextHandler(&log, nil))
	const want = "workflow w: step pay: Payload has no member Amount"
	_, err := Open(t.Context(), config)
	if !errors.Is(err, ErrConfig) || !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("%v, want %q", err, want)
	}
	config.Strict = false
	q, err := Open(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer q.Close()
	if !strings.Contains(log.String(), want) {
		t.Errorf("the log lacks %q: %s", want, log.String())
	}
}

func TestFindMissingMember(t *testing.T) {
	type Line struct{ Amount int }
	type Cart struct {
		Lines  []Line
		ByName map[string]*Line `json:",omitempty"`
		Gift   *Line
		At     time.Time `json:",omitzero"`
		Lower  int       `json:"id,omitempty"`
		ID     int
	}
	for payload, want := range map[string]string{
		`{"ID":0,"lines":[{"amount":0}],"Gift":null}`:    "",
		`{"ID":0,"Lines":null,"At":{}}`:                  "",
		`{"ID":0}`:                                       ".Lines",
		`{"id":1,"Lines":[]}`:                            ".ID",
		`{"ID":0,"Lines":[{"Amount":1},{"Amuont":1}]}`:   ".Lines[1].Amount",
		`{"ID":0,"Lines":[],"Gift":{}}`:                  ".Gift.Amount",
		`{"ID":0,"Lines":[],"ByName":{"a":{"Cents":1}}}`: ".ByName.a.Amount",
	} {
		got := findMissingMember(treeOf([]byte(payload)), reflect.TypeFor[Cart]())
		if got != want {
			t.Errorf("%s lacks %q, want %q", payload, got, want)
		}
	}
}

func TestFunctionGetsNoRoundedNumber(t *testing.T) {
	function := idle[map[string]any]("function", nil)
	hook := NewHTTPEffect[map[string]any]("hook", Endpoint{URL: "https://service.example/"}, nil)
	q, err := Open(t.Context(), Config{Database: filepath.Join(t.TempDir(), "q.db"), Tasks: []Task{function, hook}})
	if err != nil {
		t.Fatal(err)
	}
	defer q.Close()
	add := func(e *Effect[map[string]any], value any) error {
		_, err := e.Add(t.Context(), q, nil, Ticket[map[string]any]{Key: fmt.Sprint(e.name, value), Payload: map[string]any{"ids": []any{value}}})
		return err
	}
	const long = int64(1234567890123456789)
	for _, value := range []any{long, json.Number("0.12345678901234567891")} {
		err := add(function, value)
		if !errors.Is(err, ErrInvalid) || !strings.Contains(fmt.Sprint(err), ".ids[0]") {
			t.Errorf("%v: %v", value, err)
		}
	}
	tenth := 0.1
	for _, value := range []any{int64(1) << 53, tenth + 0.2, json.Number("1.50000000000000000000"), fmt.Sprint(long)} {
		if err := add(function, value); err != nil {
			t.Errorf("%v: %v", value, err)
		}
	}
	if err := add(hook, long); err != nil { // its service gets the text
		t.Error(err)
	}

	// A step's payload, or that of an INSERT.
	if function.checkPayload(`{"id":1234567890123456789}`) == nil {
		t.Error("the relay takes an id that would be rounded")
	}
	if err := function.checkPayload(`{"price":19.990000000000000001}`); err != nil {
		t.Error(err)
	}
}

func TestAdviceNamesFieldsThatExist(t *testing.T) {
	for key, field := range advisedFields {
		_, exists := reflect.TypeFor[Endpoint]().FieldByName(field)
		if !exists {
			t.Errorf("the advice for %s names Endpoint.%s", key, field)
		}
	}
}

// BenchmarkFunctionBacklog prints the commits for each ticket of a backlog with four quick workers.
func BenchmarkFunctionBacklog(b *testing.B) {
	b.Run("plain type", benchmarkBacklog[struct{ N string }])
	b.Run("own decoder", benchmarkBacklog[struct{ N cents }])
}

func benchmarkBacklog[P any](b *testing.B) {
	called := make(chan struct{}, b.N)
	work := NewEffect("work", func(context.Context, Ticket[P]) error { called <- struct{}{}; return nil }, nil)
	q, err := Open(b.Context(), Config{Database: filepath.Join(b.TempDir(), "q.db"), Tasks: []Task{work}})
	if err != nil {
		b.Fatal(err)
	}
	defer q.Close()
	_, err = q.SQLite().Exec(`WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < $1)
		INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) SELECT n, 'work', '{"N":"1"}', 'work:' || n FROM numbers`, b.N)
	if err != nil {
		b.Fatal(err)
	}
	before := q.node.DB.Commits()
	b.ResetTimer()
	q.Start()
	for range b.N {
		<-called
	}
	b.StopTimer()
	b.ReportMetric(float64(q.node.DB.Commits()-before)/float64(b.N), "commits/ticket")
}
