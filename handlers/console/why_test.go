package console

import (
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/schema/translate"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// productSource is the Go of the product, without its tests.
func productSource(t *testing.T) string {
	t.Helper()
	var all strings.Builder
	for _, root := range []string{"effects", "handlers", "relay", "store"} {
		err := filepath.WalkDir("../../"+root, func(path string, _ fs.DirEntry, err error) error {
			path = filepath.ToSlash(path)
			isHelper := strings.Contains(path, "test/") || strings.Contains(path, "/testdata/")
			if filepath.Ext(path) == ".go" && !strings.HasSuffix(path, "_test.go") && !isHelper {
				all.WriteString(readFile(t, path))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return all.String()
}

// matches returns the groups of each match, and fails if there is none.
func matches(t *testing.T, pattern, text string) (all [][]string) {
	t.Helper()
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, m[1:])
	}
	if len(all) == 0 {
		t.Fatalf("nothing matches %s", pattern)
	}
	return all
}

// everyCause returns each cause that the product writes, by the id of its text, with the argument that chooses that text.
func everyCause(t *testing.T) map[string]outbox.Cause {
	t.Helper()
	source := productSource(t)
	codes := map[string]outbox.CauseCode{}
	for _, m := range matches(t, `(Cause\w+) +CauseCode = "(\w+)"`, source) {
		codes[m[0]] = outbox.CauseCode(m[1])
	}
	var causes []outbox.Cause
	for _, m := range matches(t, `\b(Cause\w+), "(kind|by)", "(\w+)"`, source) {
		causes = append(causes, outbox.NewCause(codes[m[0]], m[1], m[2]))
	}
	for _, m := range matches(t, `Ground = "(\w+)"`, readFile(t, "../../schema/book/gate_goods.go")) {
		if m[0] != "held" {
			causes = append(causes, outbox.NewCause(outbox.CauseGoodsStopped, "ground", m[0]))
		}
	}
	for _, m := range matches(t, `Hold = "(\w+)"`, readFile(t, "../../schema/book/facts.go")) {
		causes = append(causes, outbox.NewCause(outbox.CauseQuestion, "topic", "held", "hold", m[0]))
	}
	for _, topic := range []string{"uncollected", "corrected", "dispute", "instead", "uncovered", "doubt"} { // those of book's Gate
		causes = append(causes, outbox.NewCause(outbox.CauseQuestion, "topic", topic))
	}
	for _, code := range codes {
		varies := slices.ContainsFunc(causes, func(c outbox.Cause) bool { return c.Code == code })
		alsoPlain := code == outbox.CauseAnswered || code == outbox.CauseRefusedAlone || code == outbox.CauseNoRecord || code == outbox.CauseRunRolledBack
		if code != outbox.CauseOther && (!varies || alsoPlain) {
			causes = append(causes, outbox.NewCause(code))
		}
	}
	all := map[string]outbox.Cause{}
	for _, c := range causes {
		all[page.CauseID(c.Code, c.Args.All())] = c
	}
	return all
}

// Each cause has a text in each language, and each text has a cause.
func TestEveryCauseHasItsTexts(t *testing.T) {
	t.Parallel()
	ids := append(slices.Collect(maps.Keys(everyCause(t))), "why.unsent.parked", "why.unsent.stopped")
	ids = append(ids, "why.run_in_doubt", "why.run_holds.rollback") // earlier releases have stored these
	for _, name := range page.Warnings {
		ids = append(ids, "why.warning."+name)
	}
	for _, code := range translate.Languages {
		words := readWords(t, code)
		for _, id := range ids {
			if words[id] == "" {
				t.Errorf("%s lacks %s", code, id)
			}
		}
		for id := range words {
			if strings.HasPrefix(id, "why.") && !slices.Contains(ids, id) {
				t.Errorf("%s has %s, which is no cause", code, id)
			}
		}
	}
}

// joinedWords are the texts of the operator log whose English the product joins from parts.
var joinedWords = []string{"action.wrote on this disk", "action.chose on this disk", "action.credit " + shop.EntryPayment, "action.credit " + shop.EntryCharge,
	"subject.refused body"}

// So has each action of the operator log, and each sentence of a detail.
func TestEveryActHasItsTexts(t *testing.T) {
	testrun.Long(t, "searches the whole tree")
	t.Parallel()
	source := productSource(t)
	ids := slices.Clone(joinedWords)
	for _, pattern := range []string{
		`\n\tLog\w+: +"([^"]+)",`, // the store's own codes
		`(?:tx\.Log|logChange)\([^,]+, "([^"]+)",`, `Log(?:Saying|OnKey)\([^,]+, [^,]+, "([^"]+)",`, `logOutside\(v, "([^"]+)"`,
		`Action: "([^"]+)"`, `\baction :?= (?:[\w.]+, )*"([^"]+)"`, `(?:EndSession|changeRules)\(.*, "([^"]+)"\)`,
	} {
		for _, m := range matches(t, pattern, source) {
			ids = append(ids, "action."+m[0])
		}
	}
	for _, m := range matches(t, `\bSays\("(\w+)"`, source) {
		if m[0] != "api_notice" {
			ids = append(ids, "logged."+m[0])
		}
	}
	for _, m := range matches(t, `\n\t\w+ += "(\w+)"`, readFile(t, "../shop/apiversion/notice.go")) {
		ids = append(ids, "logged.action.api."+m[0], "logged.api_notice."+m[0])
	}
	for _, code := range translate.Languages {
		words := readWords(t, code)
		for _, id := range ids {
			if words[id] == "" {
				t.Errorf("%s lacks %s", code, id)
			}
		}
		for id := range words {
			isUsed := slices.Contains(ids, id) || strings.Contains(source, `"`+id+`"`)
			if strings.HasPrefix(id, "logged.") && !isUsed {
				t.Errorf("%s has %s, which no line says", code, id)
			}
		}
	}
}

var hole = regexp.MustCompile(`{{(?:if )?\.(\w+)}}`)

// filled gives a cause the arguments that its text asks for, and a stored sentence that no page may show.
func filled(c outbox.Cause, text string) outbox.Reason {
	why := outbox.Reason{Detail: "STORED SENTENCE", Cause: c}
	why.Cause.Args = why.Cause.Args.With("currency", "MXN")
	if c.Code == outbox.CauseGoodsStopped {
		why.Cause.Args = why.Cause.Args.With("unsent", "stopped")
	}
	for _, m := range hole.FindAllStringSubmatch(text, -1) {
		switch m[1] {
		case "last":
			why = why.Quoting(outbox.NewReason("STORED SENTENCE", outbox.CauseUnanswered, "kind", "sent", "host", "pay.example", "failure", "no answer in time"))
		case "answer", "reason", "error":
			why.Cause.Args = why.Cause.Args.With(m[1], "their <b>words")
		default:
			why.Cause.Args = why.Cause.Args.With(m[1], "7")
		}
	}
	return why
}

// english matches the small words that no Spanish sentence has.
var english = regexp.MustCompile(`\b(the|it|its|is|was|and|not|of|to|in time)\b`)

func TestTicketsOfEveryCauseSpeakSpanish(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	t.Parallel()
	s := newShop(t)
	s.lang = "es"
	causes, words := everyCause(t), readWords(t, "es")
	ids := slices.Sorted(maps.Keys(causes))
	for some := range slices.Chunk(ids, page.PageRows) { // the outbox shows its newest tickets
		whys := map[int64]outbox.Reason{}
		var last int64
		for _, id := range some {
			last = s.decide("ORD-" + id)
			whys[last] = filled(causes[id], words[id])
		}
		s.claim(last, func(tx *outbox.Tx, token string) (bool, error) {
			for ticket, why := range whys {
				if ours, err := tx.ParkFor(token, ticket, why); !ours {
					return false, err
				}
			}
			return true, nil
		})
		rail := s.get("/rail?status=review").lacks("STORED")
		for ticket, why := range whys {
			said := string(s.console.site.Languages()["es"].Why(why))
			isSpoilt := strings.Contains(said, "no value") || strings.Contains(said, "<b>") || strings.Contains(said, "\uFFFD")
			if english.MatchString(said) || isSpoilt {
				t.Errorf("%+v is said as %s", why.Cause, said)
			}
			page := s.get(fmt.Sprint("/tickets/", ticket)).wants(200).lacks("STORED")
			if !strings.Contains(rail.body, said) || !strings.Contains(page.body, said) {
				t.Errorf("a page does not say %s", said)
			}
		}
	}
	for _, path := range []string{"/attention", "/orders/ORD-why.failed"} {
		s.get(path).wants(200).lacks("STORED")
	}
}

// The words of a service and of a person stay theirs, and so does a sentence of which no cause is known.
func TestQuotedWordsStay(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.lang = "es"
	s.bury(s.decide("ORD-1"), "a sentence of an old file")
	s.get("/tickets/1").wants(200, `<span lang="en">a sentence of an old file</span>`)

	id := s.decide("ORD-2")
	why := outbox.NewReason("it has failed at the service (402: expired_card)", outbox.CauseFailed, outbox.ArgOvertaken, "yes").Quoting(outbox.Reason{Detail: "402: expired_card"})
	s.claim(id, func(tx *outbox.Tx, token string) (bool, error) { return tx.MarkDeadFor(token, id, why) })
	const said = `antes que esta; falló en el servicio (<q lang="">402: expired_card</q>)`
	s.get("/rail").wants(200, said)

	chosen := url.Values{"id": {fmt.Sprint(id)}}
	act := url.Values{"id": chosen["id"], "seen": s.shown(chosen), "do": {"discard"}, "reason": {"pagó aquí (send again)"}, "reference": {"R-7"}}
	s.submit("/rail/act", act).wants(200)
	for _, path := range []string{"/relay", "/orders/ORD-2"} {
		s.get(path).wants(200, "tarea descartada", "estado anterior: fallida: ", said, `; <q lang="">pagó aquí (send again)</q> (referencia R-7)`).
			lacks("was dead", "failed at the service", "enviar de nuevo")
	}
}

// A code that the catalogue lacks, as in a damaged row or one of a later release, never reaches a page as markup.
func TestUnknownCodesShowTheStoredSentence(t *testing.T) {
	t.Parallel()
	spanish := newShop(t).console.site.Languages()["es"]
	for _, name := range []string{"kind", "topic", "ground", "by", "hold", "unsent", "last.cause"} {
		said := spanish.Why(outbox.NewReason("stored", outbox.CauseAnswered, "answer", "a", name, "<b>"))
		if said != `<span lang="en">stored</span>` {
			t.Errorf("with an unknown %s it says %s", name, said)
		}
	}
}
