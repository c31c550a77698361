package workflow

import (
	"fmt"
	"strings"
	"testing"
)

func TestCatalog(t *testing.T) {
	calls := func(child string) Definition { return Definition{Steps: []Step{{Name: "s", Workflow: child}}} }
	catalog := Catalog{
		"five": calls("four"), "four": calls("three"), "three": calls("two"), "two": calls("one"), "one": {},
		"back": calls("root"), "ends": {OnEnd: "root"}, "skips": {Exclusive: "skip"}, "queues": {Exclusive: "queue"},
		"undoes": {Steps: []Step{{Undo: "free"}}}, "pivots": {Steps: []Step{{Pivot: true}}},
	}
	for child, want := range map[string]string{
		"four": "[]", "five": "depth of 4", "root": "cycle: root → root", "back": "cycle: root → back → root", "ends": "cycle: root → ends → root",
		"queues": "[]", "skips": `only use "queue"`, "undoes": "give it an undo", "pivots": "give it an undo",
	} {
		root := calls(child)
		root.Name = "root"
		catalog["root"] = root
		got := fmt.Sprint(catalog.Check(root))
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %q", child, got, want)
		}
	}
}
