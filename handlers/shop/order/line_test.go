package order

import (
	"encoding/json"
	"testing"

	"pgregory.net/rapid"
)

func TestParseQuantity(t *testing.T) {
	for text, want := range map[string]string{
		"2": "2", "2.00000": "2", "2.000000": "2", "1.2e1": "12", "1.250": "1.250", "0.5": "0.5", "0.00001": "0.00001", "1.2500000": "1.25000",
		"125e-2": "1.25", "1000000000": "1000000000",
		"0": "must be above 0", "-1": "must be above 0", "0.000": "must be above 0", "1.000001": "must have at most 5 digits after the decimal point",
		"1000000000.5": "must be at most 1,000,000,000", "1e400": "must be at most 1,000,000,000", "9e9": "must be at most 1,000,000,000",
		"": "must be a number such as 2 or 1.250", "two": "must be a number such as 2 or 1.250",
		"1,5": "must be a number such as 2 or 1.250", " 1": "must be a number such as 2 or 1.250",
	} {
		quantity, part, err := ParseQuantity(text)
		got := Line{Quantity: quantity, Part: part}.Amount()
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q is %s, want %s", text, got, want)
		}
	}
}

func TestLinesAddExactly(t *testing.T) {
	for _, c := range []struct{ a, b, want string }{
		{"0.1", "0.2", "0.3"}, {"1.250", "0.75", "2"}, {"1.250", "0.5", "1.750"}, {"0.99999", "0.00001", "1"}, {"3", "4", "7"},
		{"999999999.5", "0.5", "1000000000"}, {"1000000000", "0.00001", "must not bring the sum of its sku beyond 1,000,000,000"},
	} {
		a, b := mustLine(t, c.a), mustLine(t, c.b)
		err := a.Add(b)
		got := a.Amount()
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s + %s = %s, want %s", c.a, c.b, got, c.want)
		}
	}
}

func mustLine(t testing.TB, quantity string) Line {
	t.Helper()
	whole, part, err := ParseQuantity(quantity)
	if err != nil {
		t.Fatal(err)
	}
	return Line{SKU: "S", Quantity: whole, Part: part}
}

// A line is kept as encoding/json wrote it when a quantity was an int64, and comes back as it was.
func TestLineInJSON(t *testing.T) {
	sku := rapid.StringMatching(`[ -~é€😀\x{2028}\x{2029}]{0,5}[!-~]`)
	rapid.Check(t, func(t *rapid.T) {
		line := Line{SKU: sku.Draw(t, "sku"), Quantity: rapid.Int64Range(1, maxQuantity-1).Draw(t, "quantity")}
		plain, _ := json.Marshal(struct {
			SKU      string `json:"sku"`
			Quantity int64  `json:"quantity"`
		}{line.SKU, line.Quantity})
		if got, err := json.Marshal(line); err != nil || string(got) != string(plain) {
			t.Fatalf("%s, %v, want %s", got, err, plain)
		}
		line.Part = rapid.StringMatching(`|[0-9]{0,4}[1-9]|[1-9][0-9]{0,4}`).Draw(t, "part")
		text, _ := json.Marshal(line)
		var back Line
		if err := json.Unmarshal(text, &back); err != nil || back != line {
			t.Fatalf("%s became %v, %v", text, back, err)
		}
	})
}

func TestDigestOfDecimals(t *testing.T) {
	order := func(quantities ...string) *Order {
		o := mustDecode(t, contractBody)
		o.Lines = nil
		for i, q := range quantities {
			line := mustLine(t, q)
			line.SKU = string(rune('A' + i))
			o.Lines = append(o.Lines, line)
		}
		return o
	}
	if order("1.25").Digest() != order("1.250").Digest() || Differs(order("1.25"), order("1.250")) != nil {
		t.Error("1.25 and 1.250 are two quantities")
	}
	seen := map[[32]byte][]string{}
	for _, q := range [][]string{nil, {"1"}, {"1.2"}, {"1.25"}, {"1.02"}, {"12"}, {"1.2", "1"}, {"1", "1.2"}, {"1", "1"}} {
		digest := order(q...).Digest()
		if other, known := seen[digest]; known {
			t.Errorf("one digest for %q and %q", q, other)
		}
		seen[digest] = q
	}
}

// Senders of comanda's own format give whole quantities, as ever.
func TestDecodeRefusesDecimals(t *testing.T) {
	p := problemOf(t, with("line_items", `[{"sku":"S","quantity":1.5}]`))
	if p.Detail != "/line_items/0/quantity must be a whole number" {
		t.Error(p.Detail)
	}
}
