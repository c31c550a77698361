package uses

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
	"comanda/store/views"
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
	mail := func(at int64) []views.EffectTrace { return []views.EffectTrace{{Type: "mail", At: at}} }
	knowsMail := map[string]string{"mail": "mail", outbox.TicketIssueRefund: outbox.LedgerRefund}
	connected := func(name string) []outbox.Target { return []outbox.Target{{Name: name, Mode: "real"}} }
	for name, c := range map[string]struct {
		facts facts
		want  string
	}{
		"an empty box":                 {facts{}, "lesson"},
		"simulated orders":             {facts{Traces: views.Traces{OrderAt: now}}, "lesson"},
		"orders of a shop with a name": {facts{Traces: views.Traces{OrderAt: now, IsNamed: true}}, "web"},
		"articles, and no sale yet":    {facts{sells: true}, "counter"},
		"an owner who chose a counter": {facts{setUp: shop.SetUp{Way: AtCounter, At: now}}, "counter"},
		"a counter after trial orders": {facts{Traces: views.Traces{OrderAt: now - 1}, setUp: shop.SetUp{Way: AtCounter, At: now}}, "counter"},
		"an owner who chose online":    {facts{setUp: shop.SetUp{Way: Online, At: now}}, "web"},
		"a gateway":                    {facts{targets: connected(outbox.LedgerRefund)}, "web"},
		"a counter with a warehouse":   {facts{Traces: views.Traces{TillAt: now}, targets: connected(outbox.LedgerInventory)}, "counter"},
		"a web shop with articles":     {facts{Traces: views.Traces{SourceAt: now}, sells: true}, "web"},
		"a courier without a ticket":   {facts{Traces: views.Traces{SourceAt: now}, ledgerTypes: knowsMail}, "web"},
		"a courier with a ticket":      {facts{Traces: views.Traces{SourceAt: now, Effects: []views.EffectTrace{{Type: "mail", At: now, OfOrder: true}}}}, "web"},
		"an effect without a ticket":   {facts{ledgerTypes: knowsMail}, "outbox"},
		"another server's effect":      {facts{targets: connected("mail")}, "outbox"},
		"a counter that takes orders":  {facts{Traces: views.Traces{TillAt: now, OrderAt: now}}, "counter web"},
		"all three":                    {facts{Traces: views.Traces{TillAt: now, SourceAt: now, Effects: mail(now)}}, "counter outbox web"},

		"a till that was tried long ago":    {facts{Traces: views.Traces{TillAt: longAgo, Effects: mail(now)}, sells: true}, "outbox"},
		"an order that was tried long ago":  {facts{Traces: views.Traces{OrderAt: longAgo, Effects: mail(now)}}, "outbox"},
		"a source that was removed":         {facts{Traces: views.Traces{SourceAt: longAgo, TillAt: now}}, "counter"},
		"an effect that was tried long ago": {facts{Traces: views.Traces{TillAt: now, Effects: mail(longAgo)}, ledgerTypes: knowsMail}, "counter"},
		"a way that was chosen long ago":    {facts{Traces: views.Traces{SourceAt: now, OrderAt: now}, setUp: shop.SetUp{Way: AtCounter, At: longAgo}}, "web"},
		"a shop that was closed for long":   {facts{Traces: views.Traces{TillAt: longAgo}}, "counter"},
		"a closed shop with a source":       {facts{Traces: views.Traces{TillAt: longAgo, SourceAt: now}}, "counter web"},
		"a closed shop whose ticket waits":  {facts{Traces: views.Traces{TillAt: longAgo, Effects: []views.EffectTrace{{Type: "mail", At: longAgo, Waits: true}}}}, "counter outbox"},
		"an old ticket that still waits":    {facts{Traces: views.Traces{TillAt: now, Effects: []views.EffectTrace{{Type: "mail", At: longAgo, Waits: true}}}}, "counter outbox"},
		"a time far in the future":          {facts{Traces: views.Traces{TillAt: now, Effects: mail(2 * now)}}, "counter outbox"},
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
	db := storetest.New(t, db.Options{Synchronous: "OFF", Now: func() time.Time { return time.Now().Add(time.Duration(passed.Load())) }})
	after := func(act func(*outbox.Tx) error, want string) {
		t.Helper()
		if err := db.Update(t.Context(), act); err != nil {
			t.Fatal(err)
		}
		var found Set
		if err := db.View(t.Context(), func(tx *outbox.Tx) (err error) { found, err = Read(tx, nil); return err }); err != nil {
			t.Fatal(err)
		}
		if names(found) != want {
			t.Errorf("the uses are %q, want %q", names(found), want)
		}
	}
	float := func(id string) func(*outbox.Tx) error {
		return func(tx *outbox.Tx) error {
			_, err := journal.In(tx).MoveCash(till.CashAction{Request: till.Request{ID: id}, Kind: till.Float, Amount: "30"}, false)
			return err
		}
	}
	ticket := func(key string) func(*outbox.Tx) error {
		return func(tx *outbox.Tx) error {
			_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "user-1", EffectType: "mail", Payload: "{}", Key: key})
			return err
		}
	}
	after(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "A", Name: "Coffee", Price: "5", Currency: "MXN"}, "test")
		return err
	}, "counter")
	after(float("a"), "counter")
	after(ticket("mail:1"), "counter outbox")
	passed.Store(int64(Lapse + time.Hour))
	after(ticket("mail:2"), "outbox")
	after(float("b"), "counter outbox")
}
