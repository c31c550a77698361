package reconcile

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/text/spreadsheet"
)

// Fields are the meanings that a column can have.
var Fields = []string{"amount", "reference", "payment", "order", "date", "type", "status", "currency"}

// None is the choice of no column for a field.
const None = spreadsheet.None

// names are each field's columns as spreadsheet.Key writes them, the best first. Net amounts are left out, since they
// hold the gateway's fee. Stripe's customer-facing amount and Shopify's presentment amount are those before a conversion.
var names = map[string]string{
	"amount": `customerfacingamount presentmentamount refundamount montoreembolso importereembolso grossdebit gross bruto brut avantcommission grossamount montobruto importebruto
		montobrutooperacion transactionamount valorcompra purchaseamount totalcollected totalcobrado totalrecaudado mainamount amount importe monto
		amountrefunded refundedamount montoreembolsado importereembolsado montodevuelto total valor`,
	"reference": `refundid idreembolso iddevolucion modificationreference modificationpspreference sourceid source transactionid idtransaccion
		numerotransaction gatewayreference reference referencia ref receipt folio id idempotencykey effectkey key modificationmerchantreference`,
	"payment": `paymentintentid paymentintent paymentid idpago chargeid referencetxnid idreferenciatransaccion idtransaccionreferencia pspreference
		idreferenciatrans numerotransactionreference sourceid source idoperacionmercadopago mercadopagotransactionid transactionidinmercadopago operationid idoperacion numerooperacion
		transactionid idtransaccion numerotransaction reference referencia`,
	"order": `orderid order ordernumber orderno pedido idpedido numeropedido nopedido orden externalreference referenciaexterna codigoreferencia
		referencecode merchantreference invoicenumber invoiceid numerofactura idfactura numerofacture identifiantfacture
		paymentmetadataorderid orderreferenceid reference referencia`,
	"date": `refunddate fechareembolso createdutc createddateutc created createdat createddate transactiondate fechaorigen creationdate bookingdate
		date fecha fechaoperacion fechatransaccion fechacreacion fechayhora datetime fechaliberacion releasedate`,
	"type":     `reportingcategory transactiontype tipooperacion tipotransaccion eventtype tipoevento type tipo tipomovimiento recordtype`,
	"status":   `refundstatus transactionstatus estadotransaccion status estado estatus etat`,
	"currency": `customerfacingcurrency presentmentcurrency grosscurrency transactioncurrency maincurrency currency moneda divisa devise currencycode`,
}

// balanceNames tell the statement of a whole account, in which money that leaves is negative.
var balanceNames = []string{"balance", "saldo", "solde"}

// vendors are told by a column that only their statements have.
var vendors = []struct{ name, columns string }{
	{"stripe", "reportingcategory balancetransactionid customerfacingamount"},
	{"shopify", "payoutstatus presentmentamount"},
	{"stripe", "availableon"},
	{"adyen", "pspreference"},
	{"paypal", "referencetxnid idreferenciatransaccion idtransaccionreferencia idreferenciatrans numerotransactionreference balanceimpact"},
	{"square", "totalcollected pansuffix"},
	{"mercadopago", "settlementnetamount netdebitamount mpfeeamount idoperacionmercadopago mercadopagotransactionid transactionidinmercadopago"},
}

func allNames() (all []string) {
	for _, some := range names {
		all = append(all, strings.Fields(some)...)
	}
	return all
}

// Layout is a person's choices for the statements with one header. The zero Layout finds everything by name.
type Layout struct {
	Columns    map[string]string `json:"columns,omitempty"`     // a header's name or None, by field
	RefundType string            `json:"refund_type,omitempty"` // the type column's word for a refund
	Decimal    string            `json:"decimal,omitempty"`     // spreadsheet.Point or Comma
	Dates      string            `json:"dates,omitempty"`       // spreadsheet.DayFirst or MonthFirst
	Gateway    string            `json:"gateway,omitempty"`     // as orders name it
}

// with returns the layout with the choices of another over it.
func (l Layout) with(other Layout) Layout {
	columns := map[string]string{}
	for _, field := range Fields {
		if name := cmp.Or(other.Columns[field], l.Columns[field]); name != "" {
			columns[field] = name
		}
	}
	return Layout{columns, cmp.Or(other.RefundType, l.RefundType), cmp.Or(other.Decimal, l.Decimal), cmp.Or(other.Dates, l.Dates), cmp.Or(other.Gateway, l.Gateway)}
}

// headerDigest is the same for headers that differ in order, letter case or accents.
func headerDigest(header []string) string {
	var keys []string
	for _, name := range header {
		keys = append(keys, spreadsheet.Key(name))
	}
	slices.Sort(keys)
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.TrimSpace(strings.Join(keys, " ")))))
}

func vendorOf(s spreadsheet.Sheet) string {
	for _, v := range vendors {
		if s.Find(strings.Fields(v.columns)...) != nil {
			return v.name
		}
	}
	return ""
}

// columns has the indexes of each field. An id may stand in several.
type columns = spreadsheet.Columns

func hasIDs(c columns) bool { return len(c["reference"])+len(c["payment"])+len(c["order"]) > 0 }

func findColumns(s spreadsheet.Sheet, l Layout) (c columns, faults spreadsheet.Remarks) {
	c = columnsByName(s)
	header := strings.Join(s.Header, ", ")
	if faults = s.Choose(c, l.Columns); faults != nil && s.Header != nil {
		return c, faults
	}
	switch {
	case s.Header == nil:
		return c, spreadsheet.Remarks{noHeader.With()}
	case len(c["amount"]) == 0:
		faults = append(faults, NoAmountColumn.With(header))
	case l.Columns["amount"] == "" && len(c["type"]) == 0:
		if sums := s.Find("amountrefunded", "refundedamount", "montoreembolsado", "importereembolsado", "montodevuelto"); sums != nil && sums[0] != c["amount"][0] {
			faults = append(faults, listOfPayments.With(s.Header[sums[0]]))
		}
	}
	if !hasIDs(c) && (vendorOf(s) == "" || len(c["date"]) == 0) { // a vendor's rows can be compared by amount and time
		faults = append(faults, NoIDColumn.With(header))
	}
	return c, faults
}

func columnsByName(s spreadsheet.Sheet) columns {
	c := columns{}
	for field, some := range names {
		c[field] = s.Find(strings.Fields(some)...)
	}
	described := s.Find("description", "descripcion")
	switch vendor := vendorOf(s); {
	case vendor == "mercadopago" && s.Find("transactiontype", "tipooperacion") == nil, vendor == "paypal" && c["type"] == nil:
		c["type"] = described
	case c["type"] == nil && s.Find(balanceNames...) != nil && slices.ContainsFunc(s.Rows, func(r spreadsheet.Row) bool { return hasStem(r.Cell(described...).Text, refundStems) }):
		c["type"] = described
	case vendor == "square": // its Source is the app, and its Transaction ID the order
		c["reference"], c["payment"] = s.Find("refundid"), s.Find("paymentid", "idpago")
		c["order"] = append(s.Find("transactionid", "idtransaccion"), c["order"]...)
	}
	for _, field := range []string{"amount", "currency", "date", "type", "status"} {
		most := 1 + len(s.Find("customerfacing"+field, "presentment"+field)) // that column may be empty
		c[field] = c[field][:min(len(c[field]), most)]
	}
	return c
}
