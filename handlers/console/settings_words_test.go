package console

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/console/internal/settings"
	"comanda/handlers/settings/setup"
	"comanda/handlers/shop/source"
	"comanda/schema/translate"
	"comanda/store/lab/testrun"
)

// A preset's own words need their Spanish in schema/translate/errors.es.json, and each value that its vendor gives needs a
// word "where.VENDOR.KEY" in words/vendors.*.json.
func TestPresetsSpeakSpanish(t *testing.T) {
	t.Parallel()
	console := newConfigured(t, managedLine+"[effect.mail]\nurl = \"https://a.example\"\n", "").console
	unused := readWords(t, "es")
	for kind, name := range map[string]string{setup.Source: "", "refund": "refund", "inventory": "inventory", "release": "release", setup.Effect: "mail"} {
		for _, preset := range setup.Presets(kind) {
			f, err := console.settings.Setup.Form(setup.Ref{Kind: kind, Preset: preset, Name: name})
			if err != nil {
				t.Fatal(kind, preset, err)
			}
			shop, _ := source.Preset(preset) // a target's causes are those of its shop
			for _, english := range append(slices.Collect(maps.Values(shop.Causes)), f.About) {
				if translate.Phrase(english).In("es") == english {
					t.Errorf("%s %s lacks the Spanish of %q", kind, preset, english)
				}
			}
			for _, field := range f.Fields {
				given := field.Type == "secret" || strings.HasPrefix(field.Key, "with.") || field.Key == "webhook-url" || (field.Key == "url" && field.Default == "")
				ids := settings.WhereWords(kind, preset, field.Key)
				maps.DeleteFunc(unused, func(id, _ string) bool { return slices.Contains(ids, id) })
				if given && settings.WhereText(console.site.Languages()["es"], ids) == "" {
					t.Errorf("%s %s lacks the word %s", kind, preset, ids[1])
				}
			}
		}
	}
	for id := range unused {
		if strings.HasPrefix(id, "where.") {
			t.Errorf("no form has a field for the word %s", id)
		}
	}
}

// What an owner can get wrong in a form is refused in Spanish, with no line left in English.
func TestRefusalsInSpanish(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	const refund, shop = editRefund + "&preset=", "/settings/edit?kind=source&preset="
	s := newConfigured(t, managedLine+"[[source]]\nname = \"old\"\npreset = \"comanda\"\nsignature = \"none\"\n", "")
	s.lang = "es"
	s.get(shop+"shopify").wants(200, "dev.shopify.com", "los eventos Pago de pedido").never("<span lang=\"en\">")
	for _, c := range [][3]string{
		{refund + "rest", "url=https://a.example&timeout=40s", "es menos del doble"},
		{refund + "rest", "url=https://a.example&timeout=1ms", "debe estar entre 100ms y 10m"},
		{refund + "rest", "url=https://a.example&key-ttl=un+día", "Escriba un tiempo"},
		{refund + "rest", "url=https://a.example&rate=poco", "no es un ritmo"},
		{refund + "rest", "url=https://a.example&limit=5,000+MXN/day", "sin nada entre los miles"},
		{refund + "rest", "url=https://a.example&limit=5000+pesos", "como 5000 MXN al día"},
		{refund + "rest", "url=https://a.example&limit=5.000+MXN/day", "demasiados decimales"},
		{refund + "rest", "url=https://a.example&limit=5000+MXX/day", "moneda"},
		{refund + "rest", "url=https://a.example:99999", "debe tener un puerto"},
		{refund + "rest", "url=https://a.example&lookup-url=https://a.example/x", "debe llevar {key}"},
		{refund + "stripe", "token=two+words", "escriba solo el token"},
		{refund + "stripe", "token=rk_1", "los reembolsos son REALES"},
		{refund + "woocommerce", "url=https://a.example&token=ck_1", "dos puntos"},
		{refund + "paypal", "", "falta el acceso"},
		{refund + "paypal", "client=only", "escriba el id del cliente"},
		{refund + "adyen", "token=a&with.merchant=m", "a la dirección le falta {prefix}"},
		{shop + "stripe", "name=old&unknown=paid&token=rk_1", "también se llama"},
		{shop + "stripe", "name=orders&unknown=paid&token=rk_1", "se confundiría"},
		{shop + "stripe", "name=a&unknown=paid&token=rk_1&secret=sk_live_12345678", "no empieza con whsec_: escriba el secreto de firma"},
		{shop + "stripe", `name=a&unknown=paid&token="rk_1"`, "tiene comillas"},
		{shop + "square", "name=a&unknown=paid&token=EAAA&secret=0123456789abcdef", "escriba la dirección del webhook"},
		{shop + "adyen", "name=a&unknown=paid&secret=xyz", "no es una clave hexadecimal"},
	} {
		p := s.do("POST", c[0], s.filled(c[0], c[1]))
		_, refusal, _ := strings.Cut(p.body, `id="wrong"`)
		refusal, _, _ = strings.Cut(refusal, "</div>")
		if !strings.Contains(refusal, c[2]) || strings.Contains(refusal, `lang="en"`) || strings.Contains(refusal, " the ") {
			t.Errorf("%s with %s: %d %s", c[0], c[1], p.status, refusal)
		}
	}
}
