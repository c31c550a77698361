package reconcile

import (
	"fmt"
	"strings"
	"testing"

	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/views"
)

// Each statement has a charge, other money that leaves, and the refund of 1,200.50. The rows are made up.
var statements = map[string]string{
	"Stripe, balance": `id,Type,Source,Amount,Fee,Net,Currency,Created (UTC),Available On (UTC),Customer Facing Amount,Customer Facing Currency
txn_1,charge,ch_1,60.00,2.00,58.00,usd,2026-03-13 10:00,2026-03-20 00:00,1200.50,mxn
txn_2,refund,re_1,-61.00,0.00,-61.00,usd,2026-03-14 12:00,2026-03-20 00:00,"-1,200.50",mxn
txn_3,application_fee_refund,fr_1,-5.00,0.00,-5.00,usd,2026-03-15 10:00,2026-03-20 00:00,,`,
	"Stripe, itemized": `balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,description,payment_intent_id
txn_1,2026-03-13 10:00:00,mxn,1200.50,40,1160.50,charge,,pi_1
txn_2,2026-03-14 12:00:01,mxn,-1200.50,0,-1200.50,refund,REFUND FOR CHARGE,pi_1
txn_3,2026-03-15 10:00:00,mxn,-9,0,-9,fee,,`,
	"Mercado Pago, all": `EXTERNAL_REFERENCE;SOURCE_ID;TRANSACTION_TYPE;TRANSACTION_AMOUNT;TRANSACTION_CURRENCY;TRANSACTION_DATE;FEE_AMOUNT;SETTLEMENT_NET_AMOUNT;METADATA
;pi_1;SETTLEMENT;1200.50;MXN;2026-03-13T08:00:00.000-04:00;-40;1160.50;"[{}]"
;pi_1;REFUND;-1200.50;MXN;2026-03-14T08:00:00.000-04:00;40;-1160.50;"[{"refund_id":1}]"
;77;WITHDRAWAL;-500;MXN;2026-03-15T08:00:00.000-04:00;0;-500;`,
	"Mercado Pago, released": `DATE,SOURCE_ID,RECORD_TYPE,DESCRIPTION,NET_CREDIT_AMOUNT,NET_DEBIT_AMOUNT,GROSS_AMOUNT
2026-03-13T08:00:00.000-04:00,pi_1,release,payment,1160.50,0,1200.50
2026-03-14T08:00:00.000-04:00,pi_1,release,refund,0,1160.50,-1200.50
2026-03-15T08:00:00.000-04:00,pi_1,release,reserve_for_refund,0,1160.50,-1160.50
,,total,,0,0,-1160.50`,
	"Mercado Pago, Spanish": `ID DE OPERACIÓN EN MERCADO PAGO;TIPO DE OPERACIÓN;VALOR DE LA COMPRA;MONEDA;FECHA DE ORIGEN
pi_1;Pago aprobado;1.200,50;MXN;13/03/2026
pi_1;Devolución de dinero;-1.200,50;MXN;14/03/2026
77;Contracargo;-500;MXN;15/03/2026`,
	"PayPal": `Date,Time,TimeZone,Name,Type,Status,Currency,Gross,Fee,Net,Transaction ID,Reference Txn ID
03/12/2026,22:00:00,PDT,Lupe,Express Checkout Payment,Refunded,MXN,"1,200.50",-40.00,"1,160.50",pi_1,
03/14/2026,05:00:00,PDT,Lupe,Payment Refund,Completed,MXN,"-1,200.50",36.00,"-1,164.50",re_1,pi_1
03/15/2026,05:00:00,PDT,,General Withdrawal,Completed,MXN,-500.00,0.00,-500.00,W1,`,
	"PayPal, Spanish": `Fecha,Hora,Zona horaria,Descripción,Divisa,Bruto ,Comisión ,Neto,Saldo,Id. de transacción,Id. de factura,Id. de referencia de trans.
13/3/2026,10:00:00,Europe/Berlin,Pago con Pago exprés,MXN,"1.200,50","-40,00","1.160,50","1.160,50",pi_1,,
14/3/2026,13:00:00,Europe/Berlin,Reembolso de pago,MXN,"-1.200,50","0,00","-1.200,50","-40,00",re_1,,pi_1
15/3/2026,10:00:00,Europe/Berlin,Reembolso de pago,MXN,"70,00","0,00","70,00","30,00",S2,,S1`,
	"PayPal, French": `Date,Heure,Fuseau horaire,Nom,Type,État,Devise,Avant commission,Net,Numéro de transaction,Numéro de la transaction de référence
13/03/2026,10:00:00,CET,Lupe,Paiement Express Checkout,Remboursé,MXN,"1 200,50","1 160,50",pi_1,
14/03/2026,13:00:00,CET,Lupe,Remboursement de paiement,Effectué,MXN,"-1 200,50","-1 200,50",re_1,pi_1
15/03/2026,10:00:00,CET,,Virement standard,Effectué,MXN,"-500,00","-500,00",W1,`,
	"Shopify Payments": `Transaction Date,Type,Order,Payout Status,Available On,Amount,Fee,Net,Presentment Amount,Presentment Currency,Currency
2026-03-13 10:00:00 -0400,charge,#1001,paid,2026-03-20,60.00,2.00,58.00,1200.50,MXN,USD
2026-03-14 08:00:00 -0400,refund,#1001,paid,2026-03-20,-61.00,0.00,-61.00,1200.50,MXN,USD
2026-03-15 10:00:00 -0400,adjustment,,paid,2026-03-20,-3.00,0.00,-3.00,,,USD`,
	"Square": `Date,Time,Time Zone,Gross Sales,Partial Refunds,Total Collected,Source,Fees,Net Total,Transaction ID,Payment ID,Event Type
03/13/26,10:00:00,Central Time (US & Canada),"$1,100.00",$0.00,"$1,200.50",Point of Sale,-$40.00,"$1,160.50",T1,pi_1,Payment
03/15/26,06:00:00,Central Time (US & Canada),$0.00,"($1,200.50)","($1,200.50)",Point of Sale,$40.00,"($1,160.50)",T1,pi_1,Refund`,
	"Adyen": `Psp Reference,Merchant Reference,Creation Date,TimeZone,Type,Modification Reference,Gross Currency,Gross Debit (GC),Gross Credit (GC),Net Debit (NC)
pi_1,1,2026-03-13 10:00:00,CET,Settled,c1,MXN,,1200.50,
pi_1,1,2026-03-14 13:00:00,CET,Refunded,re_1,MXN,1200.50,,61.00
pi_8,8,2026-03-14 13:00:00,CET,Refunded,re_8,MXN,20.00,,1.00
pi_8,8,2026-03-14 15:00:00,CET,RefundedReversed,re_8,MXN,,20.00,
,,2026-03-15 10:00:00,CET,Fee,Transaction Fees,,,,3.00`,
	"typed": "Reembolsos de marzo\n\nFecha;Pedido;Importe\n13 mar 2026;#1;$1,200.50\n15 mar 2026;#5;0\nTotal;;$1,200.50",
}

func TestStatementsOfGateways(t *testing.T) {
	s := newRefundingShop(t)
	s.refund("1", "1200.50", "")
	s.refund("2", "70.00", "")
	s.number("1", "#1001")
	for name, file := range statements {
		r := s.wants(file, Options{}, "1 missing:2")
		if got := fmt.Sprint(r.From, " ", r.To, r.Totals); got != "2026-03-13 2026-03-15[{MXN 1270.50 1200.50}]" {
			t.Errorf("%s: %s", name, got)
		}
	}
}

const head = "type,refund id,payment id,amount,date\ncharge,,pi_0,5,2026-03-13\ncharge,,pi_0,5,2026-03-15\n"

func TestFindings(t *testing.T) {
	s := newRefundingShop(t)
	s.on(1)
	s.refund("old", "30.00", "stripe")
	s.on(14)
	s.refund("1", "100.00", "stripe")
	s.order("open", "40.00", "refund", "stripe")
	const good = "refund,re_1,pi_1,-100 "
	for rows, want := range map[string]string{
		good:                                  "1",
		"refund,re_1,pi_1,-100.01":            "0 different:1",
		"refund,re_1,pi_1,-100USD":            "0 different:1",
		"refund,re_9,pi_9,-100":               "0 missing:1 extra:",
		"refund,re_9,pi_1,-100":               "0 twice:1 missing:1",
		"refund,re_9,pi_1,-100 " + good:       "1 twice:1",
		"refund,,pi_1,-100 refund,,pi_1,-100": "1 twice:1",
		"refund,,pi_1,-5 refund,,pi_1,-100":   "1 extra:1",
		good + good:                           "1 repeated:1",
		good + "refund_failure,re_1,pi_1,100": "0 failed:1",
		good + "refund,re_7,pi_open,-40":      "1 unrecorded:open",
		good + "refund,re_old,pi_old,-30":     "2",
		"refund,X77,,-100":                    "0 probable:1",
		"refund,8.8153E+15,,-100":             "line 4: “8.8153E+15” is an id",
		"refund,re_1,,-1.000":                 "line 4: “-1.000” may",
	} {
		s.wants(head+strings.Join(strings.Fields(rows), ",2026-03-14\n")+",2026-03-14", Options{}, want)
	}
	s.wants("payment id,amount,date\npi_1,100,2026-03-25", Options{From: "2026-03-20"}, "0 twice:1")
	for _, k := range kinds {
		if k.Title("es") == "" || k.Advice("es") == "" {
			t.Errorf("%s has no words", k)
		}
	}
}

func TestPeriodAndGateway(t *testing.T) {
	s := newRefundingShop(t)
	s.refund("1", "10.00", "stripe")
	s.refund("2", "20.00", "paypal")
	s.on(16)
	s.refund("3", "30.00", "stripe")
	file := head + "refund,re_1,,-10,2026-03-14\n"
	if r := s.wants(file, Options{}, "1"); !r.Notes.Has(otherGateways) {
		t.Errorf("no note of the other gateway: %v", r.Notes)
	}
	s.wants(file, Options{To: "2026-03-16"}, "1 missing:3")
	s.wants(file, Options{From: "2026-03-15"}, "0")
	s.wants(file+"charge,,,5,2026-03-16 09:00", Options{}, "1 missing_at_edge:3")
	s.wants(file, Options{From: "2026-04-01"}, "“2026-04-01” to “2026-03-15” is no period")
	s.wants("reference,amount,date", Options{}, "There are no rows")
	s.wants("reference,amount\nre_1,10", Options{}, "No row has a date")
	s.wants(head, Options{Layout: Layout{Gateway: "PayPal"}}, "0 missing:2")
}

func TestPartsBeforeAndAfterPruning(t *testing.T) {
	s := newRefundingShop(t)
	s.order("1", "500.00", "inventory", "")
	s.part("1", "50.00", "re_a")
	s.part("1", "50.00", "re_b")
	s.part("1", "7.00", "")
	s.refund("2", "20.00", "")
	s.on(25)
	s.refund("last", "1.00", "") // pruning keeps a target's last success
	compare := func() *Report {
		s.wants(head+strings.Repeat("refund,,pi_1,-50,2026-03-14\n", 3)+"refund,,pi_1,-7,2026-03-14", Options{}, "3 twice:1 missing:2")
		return s.wants(head+"refund,re_b,,-50,2026-03-14\nrefund,re_2,,-20,2026-03-14", Options{}, "2 missing:1 missing_by_hand:1")
	}
	compare()
	s.on(60)
	_, err := s.db.Retention.Prune(t.Context(), retain.Pruning{TrustClock: true, Seal: func(views.Story) ([]byte, string) { return make([]byte, 32), "" }})
	s.check(err)
	for _, f := range compare().Findings {
		if f.Ours.TicketID != 0 || !f.Ours.Part {
			t.Errorf("no pruned part: %+v", f.Ours)
		}
	}
}

func TestColumnsAreChosenOnce(t *testing.T) {
	s := newRefundingShop(t)
	s.refund("1", "1200.00", "")
	const file = "Banco\nTag;Art;Beleg;Betrag\n12.03.2026;Erstattung;re_1;1.200\n12.03.2026;Zahlung;z;5"
	s.wants(file, Options{}, "Choose the column of the amount. The file has: Tag, Art, Beleg, Betrag")
	s.wants(file, Options{Layout: Layout{Columns: map[string]string{"amount": "Summe"}}}, "There is no column “Summe”")
	l := Layout{Columns: map[string]string{"amount": "betrag", "reference": "Beleg", "date": "Tag", "type": "Art"}, RefundType: "erstattung", Decimal: "comma"}
	s.wants(file, Options{Layout: l}, "line 3: “12.03.2026” may")
	l.Dates = "dmy"
	s.wants(file, Options{Layout: l}, "1")
	s.wants(strings.ToLower(file), Options{}, "1")
	s.wants(file, Options{Anew: true}, "Choose")
	s.wants("id,Created date (UTC),Amount,Amount Refunded\nch_1,2026-03-14,1200,0", Options{}, "This looks like a list of payments")
}

// BenchmarkMonth compares a statement of 10,000 rows, 500 of them refunds.
func BenchmarkMonth(b *testing.B) {
	s := newRefundingShop(b)
	file := head + strings.Repeat("charge,,pi_0,5.00,2026-03-14 10:00\n", 9500)
	for n := range 500 {
		s.refund(fmt.Sprint(n), "10.00", "")
		file += fmt.Sprintf("refund,re_%d,,-10.00,2026-03-14\n", n)
	}
	for b.Loop() {
		s.wants(file, Options{}, "500")
	}
}

func TestCutRowAndSimulatedRefundAreNoted(t *testing.T) {
	s := newRefundingShop(t)
	s.order("1", "100.00", "refund", "")
	s.update(func(tx *outbox.Tx) error { _, err := tx.TargetLocal("refund", "test"); return err })
	s.update(func(tx *outbox.Tx) error { _, err := tx.Remember(1, outbox.LedgerRefund, "local"); return err })
	if r := s.wants(head+"refund,,pi_1,-100", Options{}, "1"); !r.Notes.Has(undated) || !r.Notes.Has(onlySimulated) {
		t.Errorf("notes: %v", r.Notes)
	}
}

func TestEveryKindSpeaks(t *testing.T) {
	for _, k := range kinds {
		if k.Title("en") == "" || k.Advice("en") == "" {
			t.Errorf("%s lacks its title or its advice", k)
		}
	}
}

func TestTwoShopsUseOneNumber(t *testing.T) {
	s := newRefundingShop(t)
	s.refund("a", "10.00", "paypal")
	s.order("b", "10.00", "inventory", "shopify_payments")
	s.number("a", "1001")
	s.number("b", "#1001")
	const rows = "\n2026-03-14,refund,#1001,-10\n2026-03-14,chargeback,#1001,-4"
	s.wants("Date,Type,Order,Amount"+rows, Options{Book: All}, "1 refund_and_chargeback:a chargeback:a") // not booked: it may be b's
	r := s.wants("Date,Type,Order,Amount,Payout Status"+rows, Options{}, "0 missing:a chargeback:b extra:b")
	for _, f := range r.Findings {
		if want := map[string]string{"shop/a": "1001", "shop/b": "#1001"}[f.OrderID]; f.Order() != want {
			t.Errorf("%s is shown as %s", f.OrderID, f.Order())
		}
	}
}
