//go:build integration

package released

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

const oldShopAnswers = "testdata/e952c3b/answers.json.gz"

// oldAnswers are what a program says of the released shop's money.
type oldAnswers struct {
	Day      string
	Refunds  map[string]fields // GET /api/orders/ID/refunds, by order
	Receipts map[string]string // of finished orders
	Report   fields
	History  map[string]string // by customer
	Tickets  string            // the state of each
	Notices  []string          // the orders that wait for a person
	Vendors  *oldVendors
}

// Today's program says of the released shop's money what the released one said, but for the corrections that
// `upgrade --check` lists. No refund is counted again when its vendor repeats it, and the refunds that waited go out once.
func TestReleasedMoney(t *testing.T) {
	t.Parallel()
	if *released == "" {
		testrun.Long(t, "asks about every order of a released shop")
	}
	if *released != "" {
		makeOldShop(t)
	}
	s, was := unpackOldShop(t)
	s.checkUpgrade(was)
	s.open(oldGateway)
	was = was.corrected()
	s.sameAnswers(was)
	s.noChanges("the day's report, counted anew", changes("", was.Report, s.object([]byte(s.run("report", "day", was.Day, "--json", "--recount")))))
	s.run("doctor")
	s.goOn(was)
}

// makeOldShop has the released program trade, and keeps its file and its answers.
func makeOldShop(t *testing.T) {
	t.Helper()
	s := newOldShop(t, shoptest.OnFile(t, *released), &oldVendors{Orders: map[string]fields{}})
	day := time.Now().UTC().Format(time.DateOnly)
	s.trade()
	answers := s.answers(day)
	s.close()
	pack(t, must(json.MarshalIndent(answers, "", " "))(t), oldShopAnswers)
	pack(t, must(os.ReadFile(s.File))(t), e2etest.OldShopFile)
}

// unpackOldShop gives today's program the released shop's file, and returns the released program's answers.
func unpackOldShop(t *testing.T) (s *oldShop, was oldAnswers) {
	t.Helper()
	if err := json.Unmarshal(e2etest.Unpacked(t, oldShopAnswers), &was); err != nil {
		t.Fatal(err)
	}
	s = newOldShop(t, shoptest.OnFile(t, e2etest.BuiltProgram(t)), was.Vendors)
	e2etest.UnpackInPlace(t, e2etest.OldShopFile, s.File)
	return s, was
}

func (s *oldShop) object(text []byte) (f fields) {
	s.t.Helper()
	if err := json.Unmarshal(text, &f); err != nil {
		s.t.Fatalf("%v: %s", err, text)
	}
	return f
}

func (s *oldShop) refunds(order string) fields {
	s.t.Helper()
	return s.get("/api/orders/" + url.PathEscape(order) + "/refunds")
}

var unfinished = regexp.MustCompile(`(?m)^verdict\W+(not finished|needs a person)`)

func (s *oldShop) answers(day string) oldAnswers {
	s.t.Helper()
	a := s.standing(day)
	for order := range a.Refunds {
		if receipt := s.run("receipt", order); !unfinished.MatchString(receipt) {
			a.Receipts[order] = receipt
		}
	}
	for _, customer := range []string{"RICH", "ANA", "woo/7", "shopify/7"} {
		a.History[customer] = s.run("credit", "history", customer)
	}
	return a
}

// standing is answers without receipts and histories.
func (s *oldShop) standing(day string) oldAnswers {
	s.t.Helper()
	a := oldAnswers{Day: day, Refunds: map[string]fields{}, Receipts: map[string]string{}, History: map[string]string{}, Vendors: s.vendors,
		Report: s.object([]byte(s.run("report", "day", day, "--json"))), Tickets: s.ask(`SELECT idempotency_key, status FROM outbox ORDER BY id`)}
	for order := range strings.SplitSeq(s.ask(`SELECT order_id FROM orders`), "\n") {
		a.Refunds[order] = s.refunds(order)
	}
	for _, sale := range s.get("/api/sales?limit=500")["items"].([]any) {
		a.Notices = append(a.Notices, sale.(fields)["order_id"].(string))
	}
	slices.Sort(a.Notices)
	return a
}

func (s *oldShop) sameAnswers(was oldAnswers) {
	s.t.Helper()
	is := s.answers(was.Day)
	for _, order := range slices.Sorted(maps.Keys(was.Refunds)) {
		s.noChanges(order, changes("", was.Refunds[order], is.Refunds[order]))
		if receipt, finished := was.Receipts[order]; finished {
			s.noChanges("the receipt of "+order, changedLines(receipt, is.Receipts[order]))
		}
	}
	for customer, history := range was.History {
		s.noChanges("the history of "+customer, changedLines(history, is.History[customer]))
	}
	s.noChanges("the day's report", changes("", was.Report, is.Report))
	s.noChanges("the tickets", changedLines(was.Tickets, is.Tickets))
	s.noChanges("the orders that wait for a person", changedLines(strings.Join(was.Notices, "\n"), strings.Join(is.Notices, "\n")))
}

func (s *oldShop) noChanges(of string, all []string) {
	s.t.Helper()
	if len(all) > 0 {
		s.t.Errorf("%s:\n%s", of, strings.Join(all, "\n"))
	}
}

// changes lists the values of a JSON document that another one lacks or has otherwise. New members are no change.
func changes(path string, was, is any) (all []string) {
	switch was := was.(type) {
	case fields:
		is, _ := is.(fields)
		for _, name := range slices.Sorted(maps.Keys(was)) {
			all = append(all, changes(path+"."+name, was[name], is[name])...)
		}
		return all
	case []any:
		if is, _ := is.([]any); len(is) == len(was) {
			for i := range was {
				all = append(all, changes(fmt.Sprint(path, ".", i), was[i], is[i])...)
			}
			return all
		}
	}
	if !reflect.DeepEqual(was, is) {
		all = append(all, fmt.Sprintf("%s was %v, and is %v", path, was, is))
	}
	return all
}

// changedLines lists the lines that only one of two texts has. It is empty only for equal texts.
func changedLines(was, is string) (all []string) {
	before, after := strings.Split(was, "\n"), strings.Split(is, "\n")
	for _, l := range before {
		if !slices.Contains(after, l) {
			all = append(all, "- "+l)
		}
	}
	for _, l := range after {
		if !slices.Contains(before, l) {
			all = append(all, "+ "+l)
		}
	}
	if len(all) == 0 && was != is {
		return []string{"the same lines in another order or number"}
	}
	return all
}
