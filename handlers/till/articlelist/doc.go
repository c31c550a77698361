// Package articlelist imports a shop's articles from a spreadsheet, and exports them.
//
// Read needs only the file. It finds the columns by their headings (columns.go) and a person's choice (choose.go), and
// holds them against their values (guess.go). Preview compares the rows with the shop's articles, and Import writes the
// plan in pieces, in the frame of package listimport. A list with a fault changes nothing (TestAllFaultsAndNothingHalf),
// unless its odd rows are left out. Only an article that has never had a stock takes one from a list, and an empty or
// missing cell leaves a known article as it is (TestSecondImport). A row becomes a till.ArticlePatch in outcome.go.
//
// Each habit of a vendor follows from the columns that a sheet has. So does the vendor whose ids it has (ids.go), and
// identify.go finds each row's article by these and its other names.
//
// The manual's page reference-limits has the edge cases of an import.
package articlelist
