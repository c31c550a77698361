package changelog

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/handlers/manual"
	"comanda/handlers/ops/build"
)

func names(steps []Step) (all []string) {
	for _, s := range steps {
		all = append(all, s.Name)
	}
	return all
}

func TestFirstHeadingEndsWithThisVersion(t *testing.T) {
	version := strings.TrimSuffix(build.Read("").Version, "+dirty")
	for _, lang := range []string{"en", "es"} {
		page, _ := manual.Find("upgrading", lang)
		heading := regexp.MustCompile(`(?m)^## .*`).FindString(page.Text)
		if !strings.HasSuffix(heading, " "+version) {
			t.Errorf("%s: the heading is %q, and the version is %s", lang, heading, version)
		}
	}
}

func TestEveryRowHasItsRule(t *testing.T) {
	var ruled []string
	for _, r := range rules() {
		ruled = append(ruled, r.name)
	}
	written := names(rows("en"))
	if diff := cmp.Diff(written, names(rows("es"))); diff != "" {
		t.Errorf("the steps differ (-English +Spanish):\n%s", diff)
	}

	slices.Sort(ruled)
	slices.Sort(written)
	if diff := cmp.Diff(written, ruled); diff != "" {
		t.Errorf("-rows of the manual +rules in steps.go:\n%s", diff)
	}
	if len(slices.Compact(slices.Clone(written))) < len(written) {
		t.Errorf("two steps have one name: %q", written)
	}
}

// A row that lacks a step's name, or stands outside a section, would be passed over.
func TestEveryRowOfTheChangelogIsAStep(t *testing.T) {
	all := rows("en")
	for _, topic := range pages {
		page, _ := manual.Find(topic, "en")
		var header string
		for line := range strings.Lines(page.Text) {
			isOtherTable := strings.HasPrefix(header, "| subject | change |") || strings.HasPrefix(header, "| release |")
			switch {
			case !strings.HasPrefix(line, "|"):
				header = ""
			case header == "":
				header = line
			case strings.HasPrefix(line, "|---"), isOtherTable && topic != "upgrading":
			case strings.Count(line, " | ") != strings.Count(header, " | "):
				t.Errorf("%s: this row has other cells than its table: %s", topic, line)
			case !slices.ContainsFunc(all, func(s Step) bool { return s.Do != "" && strings.HasPrefix(line, "| `"+s.Name+"` | "+s.If) }):
				t.Errorf("%s: this row is no step: %s", topic, line)
			}
		}
	}
}

// A rule applies up to the schema of the release that its row's heading names, as in "From 155f2836" or "From schema 104 or lower".
func TestRuleHasTheSchemaOfItsHeading(t *testing.T) {
	reference, _ := manual.Find("reference-upgrades", "en")
	cells := func(first string) []string {
		return strings.Split(regexp.MustCompile(`(?m)^\| ` + first + ` \| (.*) \|$`).FindStringSubmatch(reference.Text)[1], " | ")
	}
	releases, schemas := cells("release"), cells("schema")

	for _, topic := range pages {
		page, _ := manual.Find(topic, "en")
		for _, part := range strings.Split(page.Text, "\n## From ")[1:] {
			from := strings.Fields(strings.TrimPrefix(part, "schema "))[0]
			if i := slices.Index(releases, from); i >= 0 {
				from = schemas[i]
			}
			schema, _ := strconv.Atoi(from) // a section for exactly one schema has no rules
			for _, r := range rules() {
				hasOwnSchema := r.before == anySchema || r.name == "older-release"
				if strings.Contains(part, "\n| `"+r.name+"` |") && r.before != schema+1 && !hasOwnSchema {
					t.Errorf("%s applies before schema %d, and its row is for schema %s", r.name, r.before, from)
				}
			}
		}
	}
}
