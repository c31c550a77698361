package vendors

import (
	"errors"
	"strings"
	"testing"

	"comanda/handlers/settings/target"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// record makes the rig's ticket one that records a mug which was paid in cash.
func (r *rig) record(known string) {
	r.giveBack("38.66", `,"known":[`+known+`]`, article("MUG", 1, ""))
	r.ticket.LedgerType = outbox.Record
	r.ticket.Payload = `{"amount":38.66,"currency":"USD","record":"hand-1","refs":{"gateway":"` + shop.RecordRoute + `shop"}}`
	r.config.Dialect.Recorders = map[string]*target.Dialect{"shop": r.config.Dialect}
}

func TestOnlyAPresetThatRecordsTakesARecord(t *testing.T) {
	for _, preset := range append(vendorPresets(), "refund/n8n", "refund/rest") {
		if !strings.HasPrefix(preset, "refund/") || preset == "refund/woocommerce" {
			continue
		}
		r := newRig(t, preset)
		r.record("")
		if l, err := r.letter(t); err == nil {
			t.Errorf("%s would pay a record out: %s", preset, l.Body)
		}
	}
}

func TestWooCommerceRecordsAndPaysNothing(t *testing.T) {
	const manual = `{"id":70,"amount":"38.66","refunded_payment":false,"date_created_gmt":"2026-11-02T10:00:00"`
	for name, c := range map[string]struct{ earlier, known, modified, refusal string }{
		"the first":                 {},
		"beside a paid one":         {earlier: `{"id":70,"amount":"38.66","refunded_payment":true}`},
		"beside other cash":         {earlier: manual + `}`, known: `"70"`},
		"beside our other record":   {earlier: manual + `,"meta_data":[{"key":"comanda","value":"hand-2"}]}`, known: `"hand-2"`},
		"beside an unfinished one":  {earlier: manual + `}`, modified: `"date_modified_gmt":"2026-11-02T09:00:00",`},
		"a person has recorded it":  {earlier: manual + `}`, modified: `"date_modified_gmt":"2026-11-02T10:00:00",`, refusal: "manual refund 70"},
		"the button refunded a lot": {earlier: `{"id":70,"amount":"610.95","refunded_payment":true}`, refusal: "less than 38.66"},
	} {
		r := newRig(t, "refund/woocommerce")
		r.asked, r.also = "{"+c.modified+wooSold[1:], "["+c.earlier+"]"
		r.record(c.known)
		l, err := r.letter(t)
		if c.refusal != "" {
			if err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%s: %v, %s", name, err, l.Body)
			}
			continue
		}
		want := `{"amount":"38.66","api_refund":false,"api_restock":true,"line_items":[{"id":1,"quantity":1,"refund_tax":[{"id":1,"refund_total":"5.33"}],"refund_total":"33.33"}],` +
			`"meta_data":[{"key":"comanda","value":"hand-1"},{"key":"comanda_record","value":"` + l.Key + `"}]}`
		if err != nil || string(l.Body) != want || !l.Restocks {
			t.Errorf("%s: %v\n got %s\nwant %s", name, err, l.Body, want)
		}
	}
}

func TestWooCommerceLacksARecordOnlyIfNoneMayBeOurs(t *testing.T) {
	for listed, want := range map[string]outbox.LookupResult{
		`[]`: outbox.Absent,
		`[{"id":70,"amount":"38.66","refunded_payment":false}]`:                                                       outbox.Absent,
		`[{"id":71,"amount":"38.66","refunded_payment":false}]`:                                                       outbox.Unclear,
		`[{"id":71,"amount":"38.66","refunded_payment":false,"meta_data":[{"key":"comanda_record","value":"$KEY"}]}]`: outbox.Found,
		`[{"id":71,"amount":"38.66","refunded_payment":true,"meta_data":[{"key":"comanda_record","value":"$KEY"}]}]`:  outbox.Unclear,
	} {
		r := newRig(t, "refund/woocommerce")
		r.record(`"70"`)
		r.status, r.answer = 200, strings.ReplaceAll(listed, "$KEY", r.ticket.Key)
		if got := r.Lookup(t.Context(), r.ticket); got.Lookup != want {
			t.Errorf("%s: %+v, want %s", listed, got, want)
		}
	}
}

// The rig's owner lists own_pay, Other_Pay and both of Openpay's methods.
func TestWooCommerceRecordsOnlyWhereNoPlugInPays(t *testing.T) {
	r := newRig(t, "refund/woocommerce")
	refund := r.ticket
	for records, methods := range map[bool]string{
		true:  `"cod" "bacs" "cheque" "stripe" "stripe_oxxo" "paypal" "ppcp-gateway" "woo-mercado-pago-custom" "own_pay" "other_pay"`,
		false: `"openpay_cards" "wc_openpay_gateway" "conektacard" "conekta" "codi" "own" "not_stripe_x" "" null 7`,
	} {
		for method := range strings.FieldsSeq(methods) {
			r.asked = strings.Replace(wooSold, `"stripe"`, method, 1)
			r.ticket = refund
			if _, err := r.letter(t); err != nil {
				t.Errorf("%s stops a refund: %v", method, err)
			}
			r.record("")
			_, err := r.letter(t)
			var refusal interface{ MayPay() bool }
			if (records && err != nil) || (!records && !errors.As(err, &refusal)) {
				t.Errorf("a record for %s gives the error %v", method, err)
			}
		}
	}
}
