package creditlist

import (
	"embed"

	"comanda/handlers/text/spreadsheet"
)

//go:embed words/*.json
var catalogues embed.FS

var phrase = spreadsheet.Phrases(catalogues)

// The remarks that a field of Choices answers.
var (
	NoCurrency       = phrase("no_currency")
	NoHeader         = phrase("no_header")
	NoLimitColumn    = phrase("no_limit_column")
	NoCustomerColumn = phrase("no_customer_column")
	TwoLimitColumns  = phrase("two_limit_columns")
	NoIDs            = phrase("no_ids")
	WhichSource      = phrase("which_source")
	OwnIDs           = phrase("own_ids")
	AtSource         = phrase("at_source")
)

// Faults.
var (
	noSuchSource     = phrase("no_such_source")
	noLimits         = phrase("no_limits")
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
	columnsRead    = phrase("columns_read")
	withoutLimit   = phrase("without_limit")
	footer         = phrase("footer")
	knownCustomers = phrase("known_customers")
	cutLimit       = phrase("cut_limit")
)
