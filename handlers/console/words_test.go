package console

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/schema/health"
	"comanda/schema/translate"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/views"
)

func readWords(t *testing.T, code string) map[string]string {
	t.Helper()
	all, err := translate.Texts(library.Words(), code)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// What the templates and the code ask for is in the catalogue.
func TestEveryMessageExists(t *testing.T) {
	t.Parallel()
	en := readWords(t, "en")
	asked := regexp.MustCompile(`(?:\bt|[sS]ay)\(? ?"([a-z_.]+[a-z])"`)
	for _, pattern := range []string{"internal/*/templates/*.html", "internal/*/*.go", "internal/till/static/till*.js"} {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			for _, m := range asked.FindAllStringSubmatch(readFile(t, file), -1) {
				if en[m[1]] == "" {
					t.Errorf("%s asks for %q, which no catalogue has", file, m[1])
				}
			}
		}
	}
}

// The story of an order is told in the reader's language, each sentence of it.
func TestStoryInBothLanguages(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.decide("ORD-1"), "rejected: 422")
	s.get("/orders/ORD-1").wants(200, "Event EVT-ORD-1 accepted", "MXN 2,154.00 for customer CUS-7: no credit, so a refund", "Ticket 1 is dead: rejected: 422")
	s.lang = "es"
	s.get("/orders/ORD-1").wants(200, "Evento EVT-ORD-1 aceptado", "sin crédito, se reembolsa", "Tarea 1 refund:ORD-1 agregada", "Tarea 1 fallida: rejected: 422")
}

// Every message is used. Its id stands in a template or in the code, whole or as a prefix plus one of the program's words.
func TestNoDeadWords(t *testing.T) {
	testrun.Slow(t, "reads all the source")
	t.Parallel()
	var written strings.Builder
	literals := literalsOf(t, "../..")
	for _, pattern := range []string{"internal/*/templates/*.html", "internal/*/*.go", "internal/till/static/till*.js"} {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: %d files, %v", pattern, len(files), err)
		}
		for _, file := range files {
			if !strings.HasSuffix(file, "_test.go") {
				written.WriteString(readFile(t, file))
			}
		}
	}
	said := written.String()
	for code := 400; code < 600; code++ { // error.title. has the status behind it
		if strings.Contains(said, "http.Status"+strings.ReplaceAll(http.StatusText(code), " ", "")+",") {
			literals[strconv.Itoa(code)] = true
		}
	}
	for _, m := range regexp.MustCompile(`"(\w+)", (?:page\.)?Sheet{([^}]*)}`).FindAllStringSubmatch(said, -1) {
		if !strings.Contains(m[2], "Title:") { // then show makes one
			said += `"` + m[1] + `.title"`
		}
	}
	for id := range readWords(t, "en") {
		// TestWordsWithoutAShop has those of an outbox.
		if strings.HasPrefix(id, page.NoShopPrefix) {
			continue
		}
		// TestPresetsSpeakSpanish, TestEveryCauseHasItsTexts and TestEveryActHasItsTexts have those.
		hasOwnTest := strings.HasPrefix(id, "where.") || strings.HasPrefix(id, "why.") || strings.HasPrefix(id, "logged.") || slices.Contains(joinedWords, id)
		if !strings.Contains(said, `"`+id+`"`) && !madeOf(id, said, literals) && !hasOwnTest {
			t.Errorf("the message %q is unused", id)
		}
	}
}

// madeOf reports whether an id is a used prefix plus one of the program's words, or two joined by an underscore.
func madeOf(id, said string, literals map[string]bool) bool {
	for i, r := range id {
		if r != '.' || !regexp.MustCompile(`"`+regexp.QuoteMeta(id[:i+1])+`"[ ,+)}]`).MatchString(said) {
			continue
		}
		rest := id[i+1:]
		first, second, two := strings.Cut(rest, "_")
		if (literals[rest] && rest != "title") || (two && literals[first+"_"] && literals[second]) {
			return true
		}
	}
	return false
}

var sqlWord = regexp.MustCompile(`'([\w ]+)'`)

// literalsOf are the texts that stand in the program's source, its SQL and its templates included.
func literalsOf(t *testing.T, root string) map[string]bool {
	t.Helper()
	all := map[string]bool{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == "testdata" || d.Name() == "e2e" || (strings.HasPrefix(d.Name(), ".") && d.Name() != "..")):
			return filepath.SkipDir
		case strings.HasSuffix(path, ".html"):
			for _, m := range regexp.MustCompile(`"(\w+)"`).FindAllStringSubmatch(readFile(t, path), -1) {
				all[m[1]] = true
			}
		case strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go"):
			f, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
			if err != nil {
				return err
			}
			ast.Inspect(f, func(n ast.Node) bool {
				if l, ok := n.(*ast.BasicLit); ok && l.Kind == token.STRING {
					if text, err := strconv.Unquote(l.Value); err == nil {
						all[text] = true
						for _, m := range sqlWord.FindAllStringSubmatch(text, -1) {
							all[m[1]] = true
						}
					}
				}
				return true
			})
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// Why an act is refused is said in the reader's language, whatever the reason.
func TestRefusalsSpeak(t *testing.T) {
	t.Parallel()
	reasons := append(outbox.Refusals(), acts.NoTicket, acts.UnreadRows, acts.Differs)
	for _, code := range translate.Languages {
		words := readWords(t, code)
		for _, o := range reasons {
			if words["refused."+string(o)] == "" {
				t.Errorf("%s does not say the refusal %q", code, o)
			}
		}
		asked := 0
		for id := range maps.Keys(words) {
			if strings.HasPrefix(id, "refused.") {
				asked++
			}
		}
		if asked != len(reasons) {
			t.Errorf("%s has %d refusals, the program %d", code, asked, len(reasons))
		}
	}
	s := newShop(t)
	s.bury(s.decide("ORD-1"), "rejected: 422")
	ids := url.Values{"id": {"1", "99"}, "do": {"resolve"}}
	s.submit("/rail/confirm", ids).wants(200, "ORD-1: Its outcome is known already.", "#99: It does not exist.")
	s.lang = "es"
	p := s.submit("/rail/confirm", ids).wants(200, "ORD-1: Ya se sabe qué pasó.", "#99: No existe.")
	if strings.Contains(p.body, `<span lang="en">`) {
		t.Errorf("a part is English:\n%s", p.body)
	}
	if got := s.console.site.Languages()["es"].Said("refused.none", "a <new> reason"); got != `<span lang="en">a &lt;new&gt; reason</span>` {
		t.Errorf("what has no words is said as %s", got)
	}
}

// The program's English texts are tagged as English. A person's text has no language tag.
func TestWordsOfOthers(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.lang = "es"
	const gate = "https://pay.example/x"
	id := s.decide("ORD-1")
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "refund", URL: gate}}, "test")
		return err
	})
	s.claim(id, func(tx *outbox.Tx, token string) (bool, error) {
		a, err := tx.BeginAttempt(outbox.Begin{Ticket: id, Token: token, Kind: "send", Target: "refund", Address: gate})
		if err == nil {
			err = tx.EndAttempt(outbox.Ended{ID: a.ID, Outcome: "rejected", Status: 422, Detail: "no such card"})
		}
		if err != nil {
			return false, err
		}
		return tx.MarkDead(token, id, "rejected: 422")
	})
	chosen := url.Values{"id": {fmt.Sprint(id)}}
	s.submit("/rail/act", url.Values{"id": chosen["id"], "seen": s.shown(chosen), "do": {"discard"}, "reason": {"lo pidió el banco"}}).wants(200)
	p := s.get("/orders/ORD-1").wants(200, `Tarea 1: rechazado: <span lang="en">no such card</span>`, `>rechazado <`, `<span class="what">tarea descartada por la consola`, `estado anterior: fallida: <span lang="en">rejected: 422</span>; <q lang="">lo pidió el banco</q>`)
	if strings.Contains(p.body, "0xc0") {
		t.Error("the page shows where something lies in memory")
	}
	s.get("/tickets/1").wants(200, `>rechazado <`)
	s.update(func(tx *outbox.Tx) error {
		return outboxtest.Deny(tx, "refund", "401 bad token", "")
	})
	s.get("/").wants(200, "La pasarela nos niega el acceso", `<span class="said"><q lang="">401 bad token</q></span>`)
	s.update(func(tx *outbox.Tx) error { return tx.PauseTarget("refund", "me", "inventario anual") })
	s.get("/").wants(200, "La pasarela está en pausa", `<span class="said" lang="">inventario anual</span>`)
	s.console.home.Troubles = func() health.List {
		return health.List{health.Quote(health.Fault, "", "the disk is full"), health.Quote(health.Warning, "", "the clock is odd")}
	}
	s.get("/").wants(200, `<span lang="en">the disk is full</span>`, `<span lang="en">the clock is odd</span>`)
	s.get("/attention").wants(200, `<span lang="en">the disk is full</span>`, `lang="en">the clock is odd<`)
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	body, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

// Templates are parsed on first use, so this test parses them all.
func TestEveryPageCanBeRead(t *testing.T) {
	testrun.Slow(t, "parses every template")
	t.Parallel()
	all := library.ReadLanguages(time.UTC)
	for _, code := range translate.Languages {
		l := all[code]
		for _, name := range library.PageNames() {
			if l.Pages[name]().Lookup("page") == nil {
				t.Errorf("%s in %s is no page", name, code)
			}
		}
	}
}

// formerNames are the names that things have had beside the one that they have now.
var formerNames = map[string]*regexp.Regexp{
	"en": regexp.MustCompile(`(?i)\b(rail|tasks?|sales notes?|on credit|online shop)\b`),
	"es": regexp.MustCompile(`(?i)\b(comandas|(la|una|esta|otra|cada) comanda|tickets?|riel|deudas?|a crédito|a cuenta|cierres? de caja|notas? de venta|de auditoría|clave de API)\b`),
}

// One thing has one name. Only the headings of released downloads keep their former ones.
func TestOneNameForOneThing(t *testing.T) {
	t.Parallel()
	headings := []string{"day.column.on_credit", "day.column.closings", "receipts.column.account"}
	placeholder := regexp.MustCompile(`{{.*?}}`)
	for _, files := range []fs.FS{library.Words(), views.TimelineWords(), os.DirFS("../../schema/health")} {
		for code, former := range formerNames {
			texts, err := translate.Texts(files, code)
			if err != nil {
				t.Fatal(err)
			}
			for id, text := range texts {
				name := former.FindString(placeholder.ReplaceAllString(text, "…"))
				if name != "" && !slices.Contains(headings, id) {
					t.Errorf("%s says %q in %s: %s", id, name, code, text)
				}
			}
		}
	}
}
