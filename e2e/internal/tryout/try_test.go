package tryout_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/e2e/commands"
	"comanda/e2e/internal/e2etest"
	"comanda/handlers/app"
	"comanda/store/lab/testrun"
)

func TestMain(m *testing.M) { os.Exit(e2etest.Main(m)) }

// tried is the outcome of one call.
type tried struct {
	t    *testing.T
	code int
	text string // both streams, with single spaces
	raw  string // the standard output
}

func try(t *testing.T, settings, responses string, args ...string) tried {
	t.Helper()
	return tryUntil(t.Context(), t, settings, responses, args...)
}

func tryUntil(ctx context.Context, t *testing.T, settings, responses string, args ...string) tried {
	t.Helper()
	dir := t.TempDir()
	file, responsesFile := filepath.Join(dir, "comanda.toml"), filepath.Join(dir, "responses.json")
	e2etest.WriteText(t, file, settings)
	e2etest.WriteText(t, responsesFile, responses)
	var stdout, stderr strings.Builder
	env := app.Env{Stdout: &stdout, Stderr: &stderr, Environ: []string{}, Lab: commands.Lab()}
	code := app.Main(ctx, append([]string{"try", "--config", file, "--responses", responsesFile}, args...), env)
	return tried{t, code, regexp.MustCompile(` +`).ReplaceAllString(stdout.String()+stderr.String(), " "), stdout.String()}
}

func (r tried) says(code int, texts ...string) tried {
	r.t.Helper()
	if r.code != code {
		r.t.Errorf("it exits with %d, want %d:\n%s", r.code, code, r.text)
	}
	for _, text := range texts {
		if !strings.Contains(r.text, text) {
			r.t.Errorf("it does not say %q:\n%s", text, r.text)
		}
	}
	return r
}

func (r tried) lacks(texts ...string) {
	r.t.Helper()
	for _, text := range texts {
		if strings.Contains(r.text, text) {
			r.t.Errorf("it says %q:\n%s", text, r.text)
		}
	}
}

// oneStep has the step a in line 5, and its further keys from line 7 on.
func oneStep(keys string) string {
	return "[effect]\ndo = { url = 'https://s.example/do', verbatim = true }\nundo.url = 'https://s.example/undo'\n" +
		"[[workflow.w.step]]\nname = 'a'\neffect = 'do'\n" + keys + "\n"
}

const nextStep = "\n[[workflow.w.step]]\nname = 'b'\neffect = 'do'\nafter = ['a']\n"

func TestStepThatWaitsAtARejectionHasTwoRows(t *testing.T) {
	try(t, oneStep("undo = 'undo'")+nextStep+"on-rejection = 'wait'", "{}", "w").
		says(0, "b is rejected operator: refused a\n", "b is rejected and discarded rolled_back a\n").lacks("a is rejected and")
}

func TestJSONHasNoRawControlCharacter(t *testing.T) {
	try(t, oneStep("payload = '.input'"), "{}", "w", "--input", `{"note":"\u009b2J\u007f\u202e"}`, "--show", "1", "--json").
		says(0, `u009b2J`).lacks("\u009b", "\x7f", "\u202e")
}

func TestAbsentMembers(t *testing.T) {
	testrun.Slow(t, "plays every row of several workflows")
	t.Parallel()
	const input = `{"total":80,"lines":[{"sku":"A"},{"SKU":"B"}],"card":null}`
	const fault, warning, unchecked = "Faults:\n line ", "Warnings:\n line ", "responses):\n line "
	for _, c := range []struct {
		keys string
		code int
		want string
	}{
		{`when = '.input.totl'`, 1, fault + `7: w, step a, when: .input.totl is null, since .input has no member totl: did you mean "total"?`},
		{"payload = '''\n{ a: 1,\n b: .input.card.id }'''", 1, fault + "9: w, step a, payload: .input.card.id is null"},
		{"each = '.input.lines'\npayload = '[.item.sku]'", 1, "since .item has no member sku"},
		{"undo = 'undo'\nundo-payload = '{c: .result.chrge_id}'", 1, `did you mean "charge_id"?`},
		{`result = '{c: .result.chrge_id}'`, 1, "step a, result: .result.chrge_id is null"},
		{nextStep + `payload = '[.steps.a.chrge_id]'`, 1, "step b, payload: .steps.a.chrge_id is null"},
		{`payload = '.input.total + "x"'`, 1, fault + "7: w, step a, payload: it fails: cannot add"},
		{`payload = '[.input.x // 1, .input.y?, .input.z == null, .input.card, (.input.n | . // 3)]'`, 0, "all goes well completed"},
		{"when = 'false'" + nextStep + `payload = '[.steps.a.anything]'`, 0, "all goes well completed"},
		{`payload = '[if .input.total > 100 then .input.coupon else 0 end]'`, 0, warning + "7"},
		{`payload = '[if .input.total > 10 then .input.coupon else 0 end]'`, 1, fault + "7: w, step a, payload: .input.coupon is null"},
		{`payload = '[if .input.coupon then .input.coupon.code else 0 end]'`, 0, "all goes well completed"},
		{`payload = '.input | [has("a") and .a.b, .c != null and .c.d, (.e as $e | if $e then $e.f else 0 end)]'`, 0, "all goes well completed"},
		{`payload = '.input.lines | map({sku})'`, 1, fault + "7: w, step a, payload: .input.lines[].sku is null"},
		{`when = '.input.totl > 5'`, 1, "(.input.totl // 0)"},
		{`when = '.input.total > 5 and .input.totl? > 5'`, 1, fault + "7: w, step a, when: .input.totl is null, and > compares"},
		{nextStep + `when = '.steps.a.charge_id > 5'`, 1, ".steps.a.charge_id is a string"},
		{nextStep + `payload = '[.steps.a.card.id]'`, 1, ".steps.a.card has no member id"},
		{"optional = true\nfail-when = '.result.approved != true'", 0, "all goes well completed"},
	} {
		r := try(t, oneStep(c.keys), `{"a":{"charge_id":"c1","card":null}}`, "w", "--input", input, "--show", "1").says(c.code, c.want)
		if c.code == 0 {
			r.lacks(fault)
		}
		if !strings.HasPrefix(c.want, warning) {
			r.lacks("it is not read with this input")
		}
		r.lacks("2 faults")
	}
	try(t, oneStep(`fail-when = '.result.bad or (.input.lines | any(.gone?))'`), "{}", "w", "--input", input).
		says(0, unchecked+"7: w, step a, fail-when: .result.bad, of an invented response")
	try(t, oneStep(nextStep+`when = '.steps.a.score < 5'`), "{}", "w", "--show", "1").says(0, "the comparison of .steps.a.score")
}

func TestMisspeltMemberAfterAPipeOrAQuotedNameIsAFault(t *testing.T) {
	t.Parallel()
	settings := oneStep("payload = '''\n.input | {\n totl }'''" + nextStep + `payload = '{amount: .steps."a"."net-prce"}'`)
	try(t, settings, `{"a":{"net-price":1}}`, "w", "--input", `{"total":80}`, "--show", "1").
		says(1, "line 9: w, step a, payload: .input.totl is null", `.steps.a."net-prce" is null`, `did you mean "net-price"?`)
}

func TestNullInARequestIsAWarning(t *testing.T) {
	t.Parallel()
	const payload = `payload = '{lines: [.input[] | {sku: .sk?}], note: "null"}'`
	settings := oneStep(payload + "\nundo = 'undo'\nundo-payload = '{why: null}'" + nextStep)
	try(t, settings+"\n[workflow.w]\non-end = 'do'", "{}", "w", "--input", `[{"sku":"A"},{"sku":"B"}]`, "--show", "b is rejected").
		says(0, "Warnings:\n line 7: w, step a, payload: the request has null at .lines[].sku\n line 9: w, step a, undo-payload: ").
		lacks("at .note", "at .output", "plays no source")
}

func TestItSaysThatItPlaysNoSource(t *testing.T) {
	t.Parallel()
	const source = "[[source]]\nname = 'bank'\nsignature = 'stripe'\nsecret-file = 'none'\ntickets = ['w']\nmap = 'skip(.type)'"
	try(t, oneStep(source), "{}", "w", "--show", "1").says(0, "plays no source, so it has not checked: bank.")
}

func TestRowsOfElementsAndOfAFailedStepThatStaysDone(t *testing.T) {
	testrun.Slow(t, "plays every row of several workflows")
	t.Parallel()
	settings := oneStep("each = '.input'\noptional = true\nfail-when = 'false'" + nextStep + "when = 'false'")
	r := try(t, settings, "{}", "w", "--input", "[1,2,3]").says(0,
		"a[0] is rejected completed a (2)\n", "a[2] fails by fail-when completed a (3) (!)\n", "never reached: w/b.")
	r.lacks("a[1] is rejected")
	again := try(t, settings, "{}", "w", "--input", "[1,2,3]")
	if again.raw != r.raw {
		t.Errorf("a second call says\n%s\nand the first\n%s", again.raw, r.raw)
	}
}

func TestUndoThatFailsOnlyInARollbackIsAFault(t *testing.T) {
	t.Parallel()
	settings := oneStep("undo = 'undo'\nundo-payload = '{n: (.result.id | tonumber)}'" + nextStep)
	try(t, settings, "{}", "w", "--show", "b is rejected").says(1, "operator: expression at the undo of a", "line 8", "got 422")
}

func TestGivenResponseIsJudgedByTheSettings(t *testing.T) {
	t.Parallel()
	try(t, oneStep(""), `{"a":{"status":"declined"}}`, "w", "--show", "1").says(1, "does not complete", "declined")
}

func TestEndlessChainCompletesAfterTwoRuns(t *testing.T) {
	t.Parallel()
	try(t, "[workflow.w]\nagain = '.input # for ever'\n"+oneStep(""), "{}", "w", "--show", "1").says(0, "all goes well completed a, a#2\n")
}

func TestAnotherBranchGoesOnWhileAStepIsInDoubt(t *testing.T) {
	t.Parallel()
	settings := oneStep("[[workflow.w.step]]\nname = 'b'\neffect = 'undo'\ndelay = '1h'")
	try(t, settings, "{}", "w", "--show", "a stays in doubt").says(0, "a stays in doubt operator: in_doubt b\n")
}

func TestChildrenAndOnEndAreChecked(t *testing.T) {
	t.Parallel()
	const child = "[[workflow.w.step]]\nname = 'c'\nafter = ['a']\nworkflow = 'other'\npayload = '{user: .steps.a.user}'"
	other := func(payload string) string {
		return "\n[[workflow.other.step]]\nname = 'x'\neffect = 'do'\npayload = '" + payload + "'"
	}
	try(t, oneStep(child+other("[.input.user.name]")), "{}", "w", "--show", "1").says(0)
	try(t, oneStep(child+other("[.input.usr.name]")), "{}", "w", "--show", "1").says(1, `did you mean "user"?`)
	try(t, "[workflow.w]\non-end = 'other'\n"+oneStep(other("[.input.stat]")), "{}", "w", "--show", "1").says(1, `did you mean "state"?`)
}

func TestTicketThatCannotBeSentIsAFault(t *testing.T) {
	t.Parallel()
	withTypo := func(settings string) string { return strings.Replace(settings, "/undo'", "/undo/{.reservaton}'", 1) }
	try(t, withTypo(oneStep("undo = 'undo'"+nextStep)), "{}", "w", "--show", "b is rejected").says(1, "line 7: w, step a, undo:", "reservaton")
	try(t, withTypo("[workflow.w]\non-end = 'undo'\n"+oneStep("")), "{}", "w", "--show", "1").says(1, "line 2: w, on-end:", "reservaton")
}

func TestRejectionThatTheSettingsMisreadIsNamed(t *testing.T) {
	t.Parallel()
	settings := strings.Replace(oneStep(""), "verbatim = true", `answer = 'if .status == 422 then "unclear" else "as usual" end'`, 1)
	try(t, settings, "{}", "w", "--show", "a is rejected").says(0, "does not read the 422")
}

func TestBadInput(t *testing.T) {
	t.Parallel()
	try(t, oneStep(""), "{}", "v").says(2, `no workflow "v": did you mean "w"?`)
	try(t, oneStep(""), `{"ab":{}}`, "w").says(2, `no step "ab"`)
	try(t, oneStep("wehn = 'true'"), "{}", "w").says(2, "line 7", "wehn")
	try(t, oneStep(""), "[]", "w").says(2, "must hold an object")
	try(t, oneStep(""), "{\n \"a\": {,}}", "w").says(2, "line 2, column 8")
	try(t, oneStep(""), "{}", "w", "--input", "{total: 1}").says(2, "line 1, column 2")
	try(t, oneStep(""), "{}", "w", "--show", "9").says(2, "a number up to 4")

	input := filepath.Join(t.TempDir(), "input.json")
	e2etest.WriteText(t, input, "\ufeff{\"a\":\n\t\"\u009b\"}")
	try(t, oneStep(""), "\ufeff{}", "w", "--input", "@"+input, "--show", "1").says(0, `got 200 "{\"a\":\"\u009b\"}"`)
}

func TestNoSecretIsReadAndNoFileIsLeft(t *testing.T) {
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	const settings = `db = "postgres://127.0.0.1:1/none"
		[effect]
		a = { url-env = "A_URL", token-env = "A_KEY" }
		b = { url = "https://b.example", client-file = "none", token-url = "/token", secret-file = "none" }
		c = { url = "https://c.example", token-file = "none", auth = "basic" }
		[workflow.w]
		on-end = "c"
		[[workflow.w.step]]
		name = "a"
		effect = "a"
		undo = "b"`
	try(t, settings, "{}", "w", "--show", "1").says(0, "a POST https://url-env.invalid/", "c POST https://c.example/")
	interrupted, interrupt := context.WithCancel(t.Context())
	go func() { // in the midst of a play
		for interrupted.Err() == nil {
			playing, _ := filepath.Glob(filepath.Join(temp, "comanda-try*", "play*", "comanda.db-wal"))
			if len(playing) > 0 {
				interrupt()
			}
			time.Sleep(time.Millisecond)
		}
	}()
	tryUntil(interrupted, t, oneStep("each = '[range(1000)]'"), "{}", "w").says(1, "interrupted")
	left, _ := filepath.Glob(filepath.Join(temp, "comanda*"))
	if len(left) > 0 {
		t.Errorf("it has left %q", left)
	}
}

func TestItStopsPastItsRequests(t *testing.T) {
	testrun.Slow(t, "sends large bodies")
	t.Parallel()
	const large = "each = '[range(15)]'\npayload = '\"x\" * 1000000'"
	settings := oneStep(large + nextStep + large + strings.ReplaceAll(nextStep, "'b'", "'c'") + large)
	try(t, settings, "{}", "w").says(0, "It stopped at 5000 requests", "\n cancelled before b[0]\n")
	try(t, settings, "{}", "w", "--show", "c[14] is rejected").says(0, "c[14] is rejected operator: refused")
}

// The requests of this tree would pass their own limit only after thousands of them have been played.
func TestLargeTreeIsRefusedWhenItIsPlanned(t *testing.T) {
	testrun.Slow(t, "plans thousands of children")
	t.Parallel()
	parent := func(name, child string) string {
		return fmt.Sprintf("[[workflow.%s.step]]\nname = 'children'\nworkflow = '%s'\neach = '[range(200)]'\npayload = '{}'\n", name, child)
	}
	try(t, oneStep("")+parent("middle", "w")+parent("top", "middle"), "{}", "top").says(1, "more than 5000 steps")
}

func TestEveryPresetSucceedsWithItsSample(t *testing.T) {
	testrun.Slow(t, "plays each preset")
	t.Parallel()
	const input = `{"session":"cs_1","payment_intent":"pi_1","query":"mutation { m { id } }"}`
	files := e2etest.Must(filepath.Glob("../../../handlers/settings/target/presets/effect/*.toml"))(t)
	if len(files) == 0 {
		t.Fatal("there is no preset")
	}
	for _, file := range files {
		preset := strings.TrimSuffix(filepath.Base(file), ".toml")
		needsAnOrder := strings.HasPrefix(preset, "shopify-") || strings.HasPrefix(preset, "woocommerce-")
		if needsAnOrder {
			continue
		}
		t.Run(preset, func(t *testing.T) {
			payload := map[string]string{"paypal-capture": `{"order":"O1"}`, "paypal-refund": `{"capture":"C1"}`,
				"stripe-checkout": `{"mode":"payment"}`}[preset]
			settings := fmt.Sprintf("[effect.e]\npreset = %q\nurl = 'https://s.example'\n[[workflow.w.step]]\nname = 'a'\neffect = 'e'", preset)
			try(t, settings, "{}", "w", "--input", cmp.Or(payload, input)).says(0)
		})
	}
}

// example is a row of the reference's table of inputs.
type example struct{ heading, workflow, input, responses, settings string }

func examples(t *testing.T) (all []example) {
	const manual = "../../../handlers/manual/"
	checkout, _, _ := strings.Cut(e2etest.ReadText(t, manual+"payment.md"), "## Refunds") // the later blocks are additions
	pages := e2etest.ReadText(t, manual+"recipes.md") + checkout
	row := regexp.MustCompile("(?m)^\\| ([A-Z].+) \\| `(\\w+)` \\| `(.+)` \\| `(.+)` \\|$")
	for _, cells := range row.FindAllStringSubmatch(e2etest.ReadText(t, manual+"reference-try.md"), -1) {
		_, text, _ := strings.Cut(pages, "# "+cells[1]+"\n")
		_, text, _ = strings.Cut(text, "```toml")
		_, text, _ = strings.Cut(text, "\n")
		settings, _, _ := strings.Cut(text, "```")
		all = append(all, example{cells[1], cells[2], cells[3], cells[4], settings})
	}
	if len(all) != strings.Count(pages, "```toml") {
		t.Fatalf("the reference has inputs for %d of %d workflows", len(all), strings.Count(pages, "```toml"))
	}
	return all
}

// row is a part of one in the JSON.
type row struct {
	If, State string
	Operator  string `json:"needs_operator"`
	Requests  []struct {
		URL    string
		Status int `json:"response_status"`
	}
}

func (e example) rows(t *testing.T) []row {
	var report struct{ Rows []row }
	r := try(t, e.settings, e.responses, e.workflow, "--input", e.input, "--json").says(0)
	if err := json.Unmarshal([]byte(r.raw), &report); err != nil {
		t.Fatal(err)
	}
	return report.Rows
}

func TestTheManualsWorkflowsPass(t *testing.T) {
	testrun.Slow(t, "plays every recipe")
	for _, e := range examples(t) {
		t.Run(e.heading, func(t *testing.T) {
			t.Parallel()
			e.rows(t)
		})
	}
}

func TestMaxRunsByIsChecked(t *testing.T) {
	t.Parallel()
	limited := func(by string) tried {
		settings := "[workflow.w]\noutput = '.input.totl'\nmax-runs = 1\nmax-runs-by = '" + by + "'\n" + oneStep("")
		return try(t, settings, "{}", "w", "--input", `{"account":[],"total":1}`, "--show", "1")
	}
	limited(".input.account").says(1, "line 4: w, max-runs-by: it fails: it must give a number or a string").lacks("totl")
	limited(".input.acount | tostring").says(1, `line 4: w, max-runs-by: .input.acount is null`)
}

func TestLimitedChildrenTakeTurns(t *testing.T) {
	t.Parallel()
	const parent = "[[workflow.p.step]]\nname = 'c'\nworkflow = 'w'\neach = '[1, 2]'\npayload = '{}'"
	settings := "[workflow.w]\nmax-runs = 1\n" + oneStep("[[workflow.w.step]]\nname = 's'\nsignal = 'go'\n"+parent)
	try(t, settings, "{}", "p").says(0, "all goes well completed", "c[1]/a", "never comes")
}

func TestRequestsArePrintedWhole(t *testing.T) {
	t.Parallel()
	const settings = `
[effect]
charge = { url = "https://pay.example", encode = "form", send = '$payload', key-ttl = "24h" }
mail   = { url = "https://mail.example", verbatim = true, delivery = "at-least-once" }
[workflow.w]
step = [
  { name = "mail", effect = "mail", payload = '{ text: ("a" * 300 + "z") }' },
  { name = "charge", after = ["mail"], effect = "charge", payload = '{ line: { name: "Mug & tea", amount: 8000 } }' },
]`
	text := try(t, settings, "{}", "w").text
	for _, want := range []string{`az"}`, " line[amount]=8000\n line[name]=Mug & tea\n", "charge is rejected operator: refused mail\n", "cancelled before charge cancelled mail\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("want %q in\n%s", want, text)
		}
	}
}
