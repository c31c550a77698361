package classify

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pelletier/go-toml/v2"

	"comanda/handlers/shop/source"
)

func number(n int64) *int64 { return &n }

func duration(d time.Duration) source.Duration { return source.Duration{Duration: d, Given: true} }

// A whole table as it stands in comanda.toml.
func TestTable(t *testing.T) {
	const text = `
normal-from = 5
high-from = 50
url = "http://127.0.0.1:11434/v1"
model = "llama3.2"
timeout = "30s"
labels = ["coffee", "gift", "other"]
token-file = "model.token"

[families]
CF = "coffee"
"*-GIFT" = "gift"
`
	var got Config
	if err := toml.NewDecoder(strings.NewReader(text)).DisallowUnknownFields().Decode(&got); err != nil {
		t.Fatal(err)
	}
	want := Config{Families: map[string]string{"CF": "coffee", "*-GIFT": "gift"}, NormalFrom: number(5), HighFrom: number(50),
		URL: "http://127.0.0.1:11434/v1", Model: "llama3.2", Timeout: duration(30 * time.Second), Labels: []string{"coffee", "gift", "other"}, TokenFile: "model.token"}
	if diff := cmp.Diff(want, got); diff != "" || got.Check() != nil {
		t.Error(diff, got.Check())
	}
}

func TestCheck(t *testing.T) {
	const base = "http://127.0.0.1:11434/v1"
	for name, c := range map[string]struct {
		conf Config
		want string // the key, and a part of what it says; "" is no fault
	}{
		"nothing":               {Config{}, ""},
		"data":                  {Config{Families: map[string]string{"CF": "coffee", "*-1": "first"}, NormalFrom: number(0), HighFrom: number(0)}, ""},
		"a model":               {Config{URL: base, Model: "llama3.2", TokenFile: "t", Timeout: duration(time.Second), Labels: []string{"a", "b"}}, ""},
		"a model in the shop":   {Config{URL: "http://192.168.1.5:11434/v1", Model: "m"}, ""},
		"a key without text":    {Config{Families: map[string]string{"": "coffee"}}, `families has the key ""`},
		"a label without text":  {Config{Families: map[string]string{"CF": " coffee"}}, `families has the label " coffee"`},
		"a key twice":           {Config{Families: map[string]string{"CF": "coffee", "cf": "tea"}}, "families has CF and cf"},
		"less than nothing":     {Config{NormalFrom: number(-1)}, "normal-from must be"},
		"the wrong order":       {Config{HighFrom: number(5)}, "high-from is 5 and normal-from is 10"},
		"a model without url":   {Config{Model: "llama3.2"}, "url is missing"},
		"a url without a model": {Config{URL: base}, "model must be the name"},
		"no address":            {Config{URL: "localhost:11434", Model: "m"}, "url must be a complete"},
		"a password":            {Config{URL: "https://ana:s3cret@m.example/v1", Model: "m"}, "url must not hold"},
		"a query":               {Config{URL: base + "?key=s3cret", Model: "m"}, "url must end before the ?"},
		"the whole address":     {Config{URL: base + "/chat/completions/", Model: "m"}, "url must end before /chat"},
		"a token for all":       {Config{URL: "http://192.168.1.5/v1", Model: "m", TokenFile: "t"}, "url is plain http"},
		"no time":               {Config{URL: base, Model: "m", Timeout: duration(0)}, "timeout must be"},
		"no choice":             {Config{URL: base, Model: "m", Labels: []string{"a"}}, "labels must be 2 to 100"},
		"a label twice":         {Config{URL: base, Model: "m", Labels: []string{"a", "A"}}, `labels has "A" twice`},
		"a label of two lines":  {Config{URL: base, Model: "m", Labels: []string{"a", "b\nc"}}, "labels has the label"},
	} {
		problems := c.conf.Check()
		if c.want == "" && len(problems) == 0 {
			continue
		}
		if len(problems) != 1 || c.want == "" || !strings.HasPrefix(problems[0].Says, c.want) || strings.Contains(problems[0].Says, "s3cret") {
			t.Errorf("%s: %q, want %q", name, problems, c.want)
		}
	}
}

func TestLabelsComeFromTheFamilies(t *testing.T) {
	if got := (Config{}).labels(); !slices.Equal(got, []string{"coffee", "mixed", "other", "tea"}) {
		t.Error(got)
	}
	if got := (Config{Families: map[string]string{"A": "Other", "B": "other"}}).labels(); len(got) != 2 {
		t.Error(got)
	}
}
