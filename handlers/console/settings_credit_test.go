package console

import (
	"os"
	"strings"
	"testing"
)

const (
	editWeb = "/settings/edit?kind=source&name=web"
	webShop = managedLine + "[[source]]\nname = \"web\"\npreset = \"woocommerce\"\nsignature = \"none\"\n"
)

func (s *configured) fileHas(want string, lacks ...string) {
	s.Helper()
	text, err := os.ReadFile(s.path)
	if err != nil {
		s.Fatal(err)
	}
	for line := range strings.Lines(want) {
		if !strings.Contains(string(text), strings.TrimSpace(line)) {
			s.Errorf("the file lacks %q:\n%s", line, text)
		}
	}
	for _, word := range lacks {
		if strings.Contains(string(text), word) {
			s.Errorf("the file has %q:\n%s", word, text)
		}
	}
}

func TestTheFormAsksAboutUnpaidOrders(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, webShop, "")
	s.get(editWeb).wants(200, "Orders that are not paid", "Nothing is chosen", "Refund paid orders for a credit limit").lacks(" checked")

	s.save(editWeb, "unknown=trust&with.unpaid=cheque").wants(303)
	s.fileHas("credit = false\nunknown = \"accept\"\nunpaid = \"cheque\"")
	s.get(editWeb).wants(200, `value="trust" checked`, `value="cheque"`).lacks("Nothing is chosen", "<details open")

	s.save(editWeb, "unknown=accept").wants(303)
	s.fileHas(`unknown = "accept"`, "credit", "cheque")
	s.get(editWeb).wants(200, `<details open><summary>Refund paid orders`, `value="accept" checked> <span>Refund paid orders above`)

	s.save(editWeb, "unknown=paid").wants(303)
	s.fileHas("credit = false", "unknown")
	s.lang = "es"
	s.get(editWeb).wants(200, "Pedidos sin pagar", "Reembolsar pedidos pagados por un límite de crédito", `value="paid" checked`)
}

func TestTheFormsAnswersFitTheVendor(t *testing.T) {
	t.Parallel()
	const add = "/settings/edit?kind=source&preset="
	s := newConfigured(t, managedLine, "")
	s.get(add+"stripe").wants(200, "There are none").lacks(`value="trust"`, "with.unpaid", " checked> <span>")
	s.get(add+"comanda").wants(200, "and decline the others").lacks(`value="review"`, "with.unpaid")
}

// The ways of paying go to no address, so the key need not be typed again.
func TestWaysOfPayingNeedNoKey(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, strings.Replace(webShop, "woocommerce", "shopify", 1)+"credit = false\nurl = \"https://shop.example\"\ntoken-file = \"old.token\"\n", "")
	s.save(editWeb, "url=https://shop.example&with.unpaid=cheque&untested=1").wants(303)
	s.fileHas(`unpaid = "cheque"`)
}
