package reconcile

import (
	"embed"

	"comanda/handlers/text/spreadsheet"
)

//go:embed words/*.json
var catalogues embed.FS

var phrase = spreadsheet.Phrases(catalogues)

var tableHeader = phrase("table_header")

// The remarks that a choice in Options mends.
var (
	NoAmountColumn = phrase("no_amount_column")
	NoIDColumn     = phrase("no_id_column")
	NoPeriod       = phrase("no_period")
	NoRefundRows   = phrase("no_refund_rows")
)

// Other faults.
var (
	noHeader       = phrase("no_header")
	noRows         = phrase("no_rows")
	listOfPayments = phrase("list_of_payments")
	noType         = phrase("no_type")
	badPeriod      = phrase("bad_period")
	longPeriod     = phrase("long_period")
)

// Notes.
var (
	negativeRows     = phrase("negative_rows")
	allRows          = phrase("all_rows")
	otherRows        = phrase("other_rows")
	sheetSkipped     = phrase("sheet_skipped")
	outsidePeriod    = phrase("outside_period")
	otherGateways    = phrase("other_gateways")
	otherChargebacks = phrase("other_chargebacks")
	failedThere      = phrase("failed_there")
	undated          = phrase("undated")
	onlySimulated    = phrase("only_simulated")
	withoutIDs       = phrase("without_ids")
	disputesBooked   = phrase("disputes_booked")
	remembered       = phrase("remembered")
)
