package creditlist

import (
	"embed"

	"comanda/handlers/spreadsheet"
)

//go:embed words/*.json
var catalogues embed.FS

var phrase = spreadsheet.Phrases(catalogues)

// NoCurrency is the fault that Options.Currency mends.
var NoCurrency = phrase("no_currency")

// Faults.
var (
	noHeader         = phrase("no_header")
	noLimitColumn    = phrase("no_limit_column")
	noCustomerColumn = phrase("no_customer_column")
	twoLimitColumns  = phrase("two_limit_columns")
	scaledColumn     = phrase("scaled_column")
	noRows           = phrase("no_rows")
	tooManyLimits    = phrase("too_many_limits")
	noCustomer       = phrase("no_customer")
	badCustomer      = phrase("bad_customer")
	wrongEncoding    = phrase("wrong_encoding")
	formulaError     = phrase("formula_error")
	negative         = phrase("negative")
	badAmount        = phrase("bad_amount")
	badCurrency      = phrase("bad_currency")
	severalCustomers = phrase("several_customers")
	contradicts      = phrase("contradicts")
)

// Doubts and notes.
var (
	takenAs        = phrase("taken_as")
	renamed        = phrase("renamed")
	looksLike      = phrase("looks_like")
	repeats        = phrase("repeats")
	bookCurrency   = phrase("book_currency")
	balanceIgnored = phrase("balance_ignored")
	noAccounts     = phrase("no_accounts")
	cutLimit       = phrase("cut_limit")
)
