package mapping

import (
	"strings"
	"testing"
)

// A message stays when the body is dropped.
func TestMessagesHoldNoPersonalData(t *testing.T) {
	const body = `{"email":"jon@smith.example","name":"Jon \"J\" Smith","c":{"email":"jon@smith.example"},"all":["jon@smith.example"]}`
	for _, value := range []string{".email", ".name", ".c", ".all"} {
		for _, expression := range []string{
			value, value + ` | .[]`, value + ` | .a.b`, value + ` | .[0]`, value + ` | tonumber`, value + ` + 1`, value + ` * {}`, value + ` - "x"`, value + ` | fromjson`, `5 | test(` + value[1:] + `)`,
			value + ` | test("a")`, value + ` | join(5)`, value + ` | ltrimstr(1) | implode`, value + ` | strptime("%Y")`, `{(` + value + `): 1}`, value + ` | @csv`, value + ` | todate`, `skip(.c)`, `gone(.c; .all)`, `news(` + value + `)`,
			with(`currency: ` + value), with(`amount: ` + value), with(`given_back: ` + value), with(`paid_at: ` + value), with(`line_items: [{ sku: "A", quantity: ` + value + ` }]`),
			with(`line_items: ` + value), with(`refs: ` + value), with(`refs: { payment: ` + value + ` }`), with(`refs: { (` + value + `): "1" }`), with(`order_id: .c`), with(`amount: null, amount_minor: ` + value),
		} {
			m, err := Compile(Rules{Map: expression})
			if err != nil {
				continue
			}
			r, err := m.Map(t.Context(), Delivery{Body: []byte(body)}, shop)
			if err == nil {
				err = &limitError{r.Why}
			}
			if strings.Contains(strings.ToLower(err.Error()), "jon") || strings.Contains(err.Error(), "mith") {
				t.Errorf("%s: %v", expression, err)
			}
		}
	}
}
