package articlelist

import (
	"embed"

	"comanda/handlers/text/spreadsheet"
)

//go:embed words/*.json
var catalogues embed.FS

var phrase = spreadsheet.Phrases(catalogues)

// The remarks that a field of Options answers.
var (
	NoCurrency  = phrase("no_currency")
	FirstShop   = phrase("first_shop")
	CostsUnsaid = phrase("costs_unsaid")
	WayUnsaid   = phrase("way_unsaid")
	NoStock     = phrase("no_stock")
	NoTax       = phrase("no_tax")
	OtherShop   = phrase("other_shop")
	IDOfAnother = phrase("id_of_another")

	NoHeader        = phrase("no_header")
	NoArticleColumn = phrase("no_article_column")
	NoNameColumn    = phrase("no_name_column")
	NoPriceColumn   = phrase("no_price_column")
	WhichName       = phrase("which_name")
	WhichPrice      = phrase("which_price")
)

// Faults.
var (
	tooLong       = phrase("too_long")
	noShop        = phrase("no_shop")
	noRows        = phrase("no_rows")
	noName        = phrase("no_name")
	rounded       = phrase("rounded")
	formulaError  = phrase("formula_error")
	negative      = phrase("negative")
	badPrice      = phrase("bad_price")
	thousandsLost = phrase("thousands_lost")
	tooMuch       = phrase("too_much")
	badCost       = phrase("bad_cost")
	badQuantity   = phrase("bad_quantity")
	badTax        = phrase("bad_tax")
	badCurrency   = phrase("bad_currency")
	badText       = phrase("bad_text")
	manyBarcodes  = phrase("many_barcodes")
	listedTwice   = phrase("listed_twice")
	idTwice       = phrase("id_twice")
	badCosts      = phrase("bad_costs")
	badStock      = phrase("bad_stock")
	badIDs        = phrase("bad_ids")
	codeShared    = phrase("code_shared")
	codeTaken     = phrase("code_taken")
)

// Why a row is skipped.
var (
	noArticle    = phrase("no_article")
	onlyVariants = phrase("only_variants")
	notForSale   = phrase("not_for_sale")
)

// Doubts.
var (
	holdsNothing   = phrase("holds_nothing")
	holdsCodes     = phrase("holds_codes")
	holdsRepeats   = phrase("holds_repeats")
	holdsFlags     = phrase("holds_flags")
	holdsNoAmounts = phrase("holds_no_amounts")
	holdsOnePrice  = phrase("holds_one_price")
	holdsNoRates   = phrase("holds_no_rates")
	unusualRate    = phrase("unusual_rate")
	otherTaken     = phrase("other_taken")
	notTaken       = phrase("not_taken")
	guessed        = phrase("guessed")
	namesMissing   = phrase("names_missing")
	codesShared    = phrase("codes_shared")
	pricesZero     = phrase("prices_zero")
	pricesFree     = phrase("prices_free")
	pricesRounded  = phrase("prices_rounded")
	soldAtLoss     = phrase("sold_at_loss")
	trackedAgain   = phrase("tracked_again")
	costsForeign   = phrase("costs_foreign")
)

// fieldWords name the fields that a doubt speaks of.
var fieldWords = map[field]spreadsheet.Phrase{
	code:       phrase("the_code"),
	name:       phrase("the_name"),
	price:      phrase("the_price"),
	cost:       phrase("the_cost"),
	stockField: phrase("the_stock"),
	minimum:    phrase("the_minimum"),
	byWeight:   phrase("the_weighing"),
	barcode:    phrase("the_barcode"),
	department: phrase("the_department"),
	currency:   phrase("the_currency"),
}

// Notes.
var (
	columnsRead      = phrase("columns_read")
	taxAdded         = phrase("tax_added")
	taxIncluded      = phrase("tax_included")
	costsWithTax     = phrase("costs_with_tax")
	costsWithoutTax  = phrase("costs_without_tax")
	costsKeptWithTax = phrase("costs_kept_with_tax")
	costsUntouched   = phrase("costs_untouched")
	stockTaken       = phrase("stock_taken")
	noStockKept      = phrase("no_stock_kept")
	likeFormula      = phrase("like_formula")
	garbled          = phrase("garbled")
	datedOffer       = phrase("dated_offer")
	firstTaxTaken    = phrase("first_tax_taken")
	taxesAdded       = phrase("taxes_added")
	otherTaxClass    = phrase("other_tax_class")
	otherUnit        = phrase("other_unit")
	codesMade        = phrase("codes_made")
	renamed          = phrase("renamed")
	needMatch        = phrase("need_match")
	pricesOpen       = phrase("prices_open")
	kilosGuessed     = phrase("kilos_guessed")
	stockKept        = phrase("stock_kept")
	stockElsewhere   = phrase("stock_elsewhere")
)

// The words of an export.
var (
	exportPiece = phrase("export_piece")
	exportYes   = phrase("export_yes")
)
