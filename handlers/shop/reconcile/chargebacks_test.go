package reconcile

import (
	"fmt"
	"testing"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func (s *refundingShop) hasBack(n, want string) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		st, err := shop.In(tx).Statement("shop/" + n)
		if got := st.GivenBack.Add(st.UnderWay).Short().String(); got != want {
			s.Errorf("%s of order %s have gone back, want %s", got, n, want)
		}
		return err
	})
}

func TestRefundAndChargeback(t *testing.T) {
	s := newRefundingShop(t)
	s.refund("1", "300.00", "")
	s.order("2", "300.00", "inventory", "")
	s.part("2", "100.00", "re_2")
	s.told("2", book.Movement{Kind: book.Chargeback, State: book.Done, Amount: "200", GatewayID: "dp_2"})
	const refunds = "refund,re_1,,-300 refund,re_2,,-100 "
	s.wants(rowsOf(refunds+"chargeback,,pi_2,-200"), Options{}, "3")
	s.wants(rowsOf(refunds+"chargeback,,pi_1,-300"), Options{}, "2 refund_and_chargeback:1 chargeback:1")
	s.wants(rowsOf(refunds+"chargeback,,pi_1,-300 chargeback,,pi_1,300"), Options{}, "2")
	s.told("1", book.Movement{Kind: book.Chargeback, State: book.Pending, Amount: "300", GatewayID: "dp_1"})
	s.wants(rowsOf(refunds+"chargeback,,pi_1,-300"), Options{}, "3 refund_and_chargeback:1")
	s.wants(rowsOf(refunds), Options{}, "2 refund_and_chargeback:1")
}

func TestDisputesAreBookedOnce(t *testing.T) {
	s := newRefundingShop(t)
	for _, n := range []string{"1", "2", "3"} {
		s.order(n, "500.00", "inventory", "")
	}
	all := Options{Book: All, Who: "test"}
	march, april, may := head+"chargeback,,pi_1,-200,2026-03-14", head+"chargeback won,,pi_1,200,2026-04-14\nfee,,,-1,", head+"chargeback,,pi_1,-200,2026-05-14"
	seen := s.wants(march, Options{}, "0 chargeback:1")
	s.hasBack("1", "0")
	s.wants(march, all, "1")
	s.wants(march, all, "1")
	if n, err := seen.book(t.Context(), s.db, all); n != 0 || err != nil { // another person had the same result before them
		t.Errorf("booked again: %d, %v", n, err)
	}
	s.hasBack("1", "200")
	seen = s.wants(april, Options{}, "0 dispute_won:1")
	s.wants(april, all, "1")
	if n, err := seen.book(t.Context(), s.db, all); n != 0 || err != nil {
		t.Errorf("won again: %d, %v", n, err)
	}
	s.wants(march, all, "1")
	s.hasBack("1", "0")
	s.wants(may, all, "1") // a second chargeback
	s.wants(april, all, "1")
	s.hasBack("1", "200")

	// The vendor's own report comes after the booking, and then a reversal on the statement.
	two := head + "chargeback,,pi_2,-50,2026-03-14\nchargeback,,pi_2,-70,2026-03-14"
	s.wants(two, Options{Book: ":5", Who: "test"}, "1 chargeback:2")
	s.told("2", book.Movement{Kind: book.Chargeback, State: book.Pending, Amount: "70", GatewayID: "dp_2"})
	s.hasBack("2", "70")
	s.wants(two+"\nchargeback_reversal,,pi_2,70,2026-03-15", all, "2")
	s.hasBack("2", "50")

	s.wants(rowsOf("chargeback,,pi_3,-9USD"), all, "0 chargeback:3")
	s.hasBack("3", "0")
}

func TestDisputesOfVendors(t *testing.T) {
	s := newRefundingShop(t)
	s.order("1", "500.00", "inventory", "")
	const paypal = "Date,Type,Gross,Transaction ID,Reference Txn ID\n2026-03-13,Hold on Balance for Dispute Investigation,-500,H1,pi_1\n"
	const released = paypal + "2026-03-14,Cancellation of Hold for Dispute Resolution,500,H2,H1\n"
	const adyen = "Psp Reference,Creation Date,Type,Gross Debit (GC),Gross Credit (GC)\npi_1,2026-03-13,Chargeback,500,\npi_1,2026-03-14,ChargebackReversed,,500\n"
	const mercado = "DATE,SOURCE_ID,RECORD_TYPE,DESCRIPTION,NET_DEBIT_AMOUNT,GROSS_AMOUNT\n2026-03-13,pi_1,release,mediation,500,-500\n"
	for file, stands := range map[string]bool{
		paypal: true, released: false, released + "2026-03-14,Payment Reversal,-500,H3,pi_1\n2026-03-14,Chargeback Fee,-20,H4,pi_1": true,
		adyen: false, adyen + "pi_1,2026-03-15,SecondChargeback,500,": true,
		mercado: true, mercado + "2026-03-14,pi_1,release,mediation_cancel,0,500": false,
	} {
		s.wants(file, Options{}, map[bool]string{true: "0 chargeback:1", false: "0"}[stands])
	}
}

func TestSupplierAndRowsWithoutIDs(t *testing.T) {
	s := newRefundingShop(t)
	s.refund("1", "50.00", "")
	s.wants("Fecha,Descripción,Bruto,Id. de transacción,Id. de referencia de trans.\n2026-03-14,Reembolso de pago,50,X1,X0", Options{}, "0 missing:1")
	s.wants("Fecha,Concepto,Importe,Saldo,Referencia\n2026-03-14,Venta,50,50,pi_1", Options{}, "0 missing:1")
	s.on(16)
	s.refund("2", "50.00", "")
	s.on(18)
	s.refund("3", "50.00", "")
	file := "balance_transaction_id,created_utc,gross,reporting_category\n"
	for _, day := range []int{18, 14} {
		file += fmt.Sprintf("txn_%d,2026-03-%[1]d 12:00:01,-50,refund\n", day)
	}
	s.wants(file, Options{}, "0 missing:2 probable:3 probable:1")
}
