package spreadsheet

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/schema/translate"
)

// The packages that speak in phrases name exactly the ids of their catalogues.
func TestEveryPhraseExists(t *testing.T) {
	for _, dir := range []string{".", "../../shop/creditlist", "../../till/articlelist", "../../till/listimport", "../../shop/reconcile"} {
		texts, err := translate.Texts(os.DirFS(dir), "en")
		source, unread := os.ReadFile(dir + "/words.go")
		if err != nil || unread != nil {
			t.Fatal(err, unread)
		}
		maps.DeleteFunc(texts, func(id, _ string) bool { return strings.Contains(id, ".") }) // TestEveryKindSpeaks of reconcile
		var named []string
		for _, m := range regexp.MustCompile(`phrase\("(\w+)"\)`).FindAllSubmatch(source, -1) {
			named = append(named, string(m[1]))
		}
		slices.Sort(named)
		if diff := cmp.Diff(slices.Sorted(maps.Keys(texts)), named); diff != "" {
			t.Errorf("%s (-catalogue +named):\n%s", dir, diff)
		}
	}
}
