package console

import (
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/console/internal/tickets"
	"comanda/schema/translate"
	"comanda/store/doctor"
)

// Most checks appear only on a server or after a fault, so their codes are read from the source.
func TestEveryCheckHasItsName(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("../../store/doctor/*.go")
	if err != nil {
		t.Fatal(err)
	}
	var source string
	for _, file := range append(files, "../../store/doctor.go") {
		if !strings.HasSuffix(file, "_test.go") {
			source += readFile(t, file)
		}
	}
	if strings.Contains(source, "Check{Name:") || strings.Contains(source, "Check{{Name:") {
		t.Error("a check has no code")
	}
	codes := slices.Clone(doctor.ShopChecks)
	for _, pattern := range []string{`Code: "(\w+)"`, `(?:ask|checkHolders)\(ctx, "(\w+)"`, `bookCheck\("(\w+)"`, `{"(\w+)", "[^"]+", (?:sql|SQL)`} {
		for _, m := range matches(t, pattern, source) {
			codes = append(codes, m[0])
		}
	}
	for _, lang := range translate.Languages {
		words := readWords(t, lang)
		for _, code := range codes {
			if words["check."+code] == "" {
				t.Errorf("%s has no name for the check %s", lang, code)
			}
		}
	}
}

func TestTruthNamesChecksInSpanish(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.decide("ORD-1")
	s.lang = "es"
	s.do("POST", "/truth", url.Values{})
	s.console.site.Wait()
	s.get("/truth").wants(200, "invariante: ningún efecto ocurre dos veces", "un pedido se reembolsa o se entrega", "tareas fallidas").
		lacks("invariant: ", "tickets dead", "no value")
}

func TestOutboxSeesTheFindingsOfAShopsChecks(t *testing.T) {
	t.Parallel()
	quiet := doctor.Check{Code: "balances", Level: doctor.LevelOK}
	found := doctor.Check{Code: "both_ways", Level: doctor.LevelWrong, Detail: "mend it"}
	own := doctor.Check{Code: "effect_twice", Level: doctor.LevelOK}
	all := tickets.Answers{Asked: []doctor.Asked{{Check: quiet}, {Check: found}}, Doctor: []doctor.Check{quiet, found, own}}
	shown := all.WithoutShop()
	if !slices.Equal(shown.Asked, []doctor.Asked{{Check: found}}) || !slices.Equal(shown.Doctor, []doctor.Check{found, own}) {
		t.Errorf("an outbox sees %+v", shown)
	}
	if all.Doctor[0] != quiet || all.Asked[0].Check != quiet {
		t.Errorf("the kept answers have changed: %+v", all)
	}
}
