package articlelist

import (
	"embed"

	"comanda/handlers/spreadsheet"
)

//go:embed words/*.json
var catalogues embed.FS

var phrase = spreadsheet.Phrases(catalogues)

// The remarks that a field of Options answers.
var (
	NoCurrency  = phrase("no_currency")
	FirstShop   = phrase("first_shop")
	NoTax       = phrase("no_tax")
	OtherShop   = phrase("other_shop")
	IDOfAnother = phrase("id_of_another")
)

// Faults.
var (
	tooLong         = phrase("too_long")
	noHeader        = phrase("no_header")
	noArticleColumn = phrase("no_article_column")
	noPriceColumn   = phrase("no_price_column")
	noShop          = phrase("no_shop")
	noRows          = phrase("no_rows")
	noName          = phrase("no_name")
	rounded         = phrase("rounded")
	formulaError    = phrase("formula_error")
	negative        = phrase("negative")
	badPrice        = phrase("bad_price")
	badQuantity     = phrase("bad_quantity")
	badTax          = phrase("bad_tax")
	badCurrency     = phrase("bad_currency")
	badText         = phrase("bad_text")
	manyBarcodes    = phrase("many_barcodes")
	listedTwice     = phrase("listed_twice")
	idTwice         = phrase("id_twice")
	badIDs          = phrase("bad_ids")
	codeShared      = phrase("code_shared")
	codeTaken       = phrase("code_taken")
)

// Why a row is skipped.
var (
	noArticle    = phrase("no_article")
	onlyVariants = phrase("only_variants")
	notForSale   = phrase("not_for_sale")
)

// Notes.
var (
	columnsRead    = phrase("columns_read")
	columnsReadNet = phrase("columns_read_net")
	garbled        = phrase("garbled")
	datedOffer     = phrase("dated_offer")
	taxesAdded     = phrase("taxes_added")
	otherTaxClass  = phrase("other_tax_class")
	otherUnit      = phrase("other_unit")
	codesMade      = phrase("codes_made")
	renamed        = phrase("renamed")
	needMatch      = phrase("need_match")
	pricesOpen     = phrase("prices_open")
	kilosGuessed   = phrase("kilos_guessed")
	stockKept      = phrase("stock_kept")
	stockElsewhere = phrase("stock_elsewhere")
)

// The words of an export.
var (
	exportHeader = phrase("export_header")
	exportPiece  = phrase("export_piece")
	exportYes    = phrase("export_yes")
)
