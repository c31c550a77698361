package uses

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/schema/till"
	"comanda/store"
	"comanda/store/storetest"
)

func names(s Set) string {
	var all []string
	for name, has := range map[string]bool{"counter": s.Counter, "web": s.WebShop, "outbox": s.Outbox, "lesson": s.Lesson()} {
		if has {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

func TestUsesFollowFromFacts(t *testing.T) {
	now := time.Date(2026, time.March, 2, 12, 0, 0, 0, time.UTC).UnixMilli()
	longAgo := now - (Lapse + time.Hour).Milliseconds()
	mail := func(at int64) []store.EffectTrace { return []store.EffectTrace{{Type: "mail", At: at}} }
	knowsMail := map[string]string{"mail": "mail", store.TicketIssueRefund: store.LedgerRefund}
	connected := func(name string) []store.Target { return []store.Target{{Name: name, Mode: "real"}} }
	for name, c := range map[string]struct {
		facts facts
		want  string
	}{
		"an empty box":                 {facts{}, "lesson"},
		"simulated orders":             {facts{Traces: store.Traces{OrderAt: now}}, "lesson"},
		"orders of a shop with a name": {facts{Traces: store.Traces{OrderAt: now, IsNamed: true}}, "web"},
		"articles, and no sale yet":    {facts{sells: true}, "counter"},
		"an owner who chose a counter": {facts{setUp: store.SetUp{Way: AtCounter, At: now}}, "counter"},
		"a counter after trial orders": {facts{Traces: store.Traces{OrderAt: now - 1}, setUp: store.SetUp{Way: AtCounter, At: now}}, "counter"},
		"an owner who chose online":    {facts{setUp: store.SetUp{Way: Online, At: now}}, "web"},
		"a gateway":                    {facts{targets: connected(store.LedgerRefund)}, "web"},
		"a counter with a warehouse":   {facts{Traces: store.Traces{TillAt: now}, targets: connected(store.LedgerInventory)}, "counter"},
		"a web shop with articles":     {facts{Traces: store.Traces{SourceAt: now}, sells: true}, "web"},
		"a courier without a ticket":   {facts{Traces: store.Traces{SourceAt: now}, ledgerTypes: knowsMail}, "web"},
		"a courier with a ticket":      {facts{Traces: store.Traces{SourceAt: now, Effects: []store.EffectTrace{{Type: "mail", At: now, OfOrder: true}}}}, "web"},
		"an effect without a ticket":   {facts{ledgerTypes: knowsMail}, "outbox"},
		"another server's effect":      {facts{targets: connected("mail")}, "outbox"},
		"a counter that takes orders":  {facts{Traces: store.Traces{TillAt: now, OrderAt: now}}, "counter web"},
		"all three":                    {facts{Traces: store.Traces{TillAt: now, SourceAt: now, Effects: mail(now)}}, "counter outbox web"},

		"a till that was tried long ago":    {facts{Traces: store.Traces{TillAt: longAgo, Effects: mail(now)}, sells: true}, "outbox"},
		"an order that was tried long ago":  {facts{Traces: store.Traces{OrderAt: longAgo, Effects: mail(now)}}, "outbox"},
		"a source that was removed":         {facts{Traces: store.Traces{SourceAt: longAgo, TillAt: now}}, "counter"},
		"an effect that was tried long ago": {facts{Traces: store.Traces{TillAt: now, Effects: mail(longAgo)}, ledgerTypes: knowsMail}, "counter"},
		"a way that was chosen long ago":    {facts{Traces: store.Traces{SourceAt: now, OrderAt: now}, setUp: store.SetUp{Way: AtCounter, At: longAgo}}, "web"},
		"a shop that was closed for long":   {facts{Traces: store.Traces{TillAt: longAgo}}, "counter"},
		"a closed shop with a source":       {facts{Traces: store.Traces{TillAt: longAgo, SourceAt: now}}, "counter web"},
		"a closed shop whose ticket waits":  {facts{Traces: store.Traces{TillAt: longAgo, Effects: []store.EffectTrace{{Type: "mail", At: longAgo, Waits: true}}}}, "counter outbox"},
		"an old ticket that still waits":    {facts{Traces: store.Traces{TillAt: now, Effects: []store.EffectTrace{{Type: "mail", At: longAgo, Waits: true}}}}, "counter outbox"},
		"a time far in the future":          {facts{Traces: store.Traces{TillAt: now, Effects: mail(2 * now)}}, "counter outbox"},
	} {
		c.facts.now = now
		got := names(c.facts.uses())
		if got != c.want {
			t.Errorf("%s has the uses %q, want %q", name, got, c.want)
		}
	}
}

// A till that was tried once ends as a use while an application goes on, and is back with its next act.
func TestUseLapses(t *testing.T) {
	var passed atomic.Int64
	db := storetest.New(t, store.Options{Synchronous: "OFF", Now: func() time.Time { return time.Now().Add(time.Duration(passed.Load())) }})
	after := func(act func(*store.Tx) error, want string) {
		t.Helper()
		if err := db.Update(t.Context(), act); err != nil {
			t.Fatal(err)
		}
		var found Set
		if err := db.View(t.Context(), func(tx *store.Tx) (err error) { found, err = Read(tx, nil); return err }); err != nil {
			t.Fatal(err)
		}
		if names(found) != want {
			t.Errorf("the uses are %q, want %q", names(found), want)
		}
	}
	float := func(id string) func(*store.Tx) error {
		return func(tx *store.Tx) error {
			_, err := tx.MoveCash(till.CashAct{Request: till.Request{ID: id}, Kind: till.Float, Amount: "30"}, false)
			return err
		}
	}
	ticket := func(key string) func(*store.Tx) error {
		return func(tx *store.Tx) error {
			_, err := tx.InsertTickets(store.NewTicket{OrderID: "user-1", EffectType: "mail", Payload: "{}", Key: key})
			return err
		}
	}
	after(func(tx *store.Tx) error {
		_, _, err := tx.PutArticle(till.ArticleForm{SKU: "A", Name: "Coffee", Price: "5", Currency: "MXN"}, "test")
		return err
	}, "counter")
	after(float("a"), "counter")
	after(ticket("mail:1"), "counter outbox")
	passed.Store(int64(Lapse + time.Hour))
	after(ticket("mail:2"), "outbox")
	after(float("b"), "counter outbox")
}
