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
// # Edge cases of an import
//
//   - If the list has no stock, the preview asks whether to keep any. Words such as S/N, N/A and NaN count as an empty cell,
//     and a tax of Exempt or Excluido is 0 %. No stock is kept of what Shopify does not track, unless it has a stock or a
//     minimum here.
//   - An article takes its stock from the file only if it has never had a stock, a count or a sale, so if you missed that
//     column, choose it and import again before you sell. If you kept no stock of it, any figure but 0 starts keeping it,
//     unless the column "track stock" says no.
//   - If an article is edited while a long list is being saved, and the list would undo that edit, the import stops and shows
//     what is left.
//   - The download has your costs without tax. To type some with tax there, rename that column to "cost with tax", and only the
//     cells that you edit are read. Leave the last column, "cost at download", as it is, because it tells comanda which those
//     are.
//   - Tax can be added to a list's prices. That adds nothing to an article without a tax rate, so also choose a rate if the
//     list has none. That rate is only for new articles; give the others theirs first.
package articlelist
