// Package views answers what people ask: lists, search, summaries, totals, stories, metrics, and the conditions that
// deserve an alert.
//
// It may read the tables of the outbox, the shop, the stock and the journal, and call them. It writes the order index
// (index.go), the customer index (customers_index.go), the sales sums (sales_write.go),
// other rows that can be made anew (derived_rows.go), the marks of
// orders that a box has to report, a person's choice of a statement's columns, and the record of the alerts that were told.
// No decision depends on it.
//
// The sentences of an order's timeline stand in the folder words, for commands, the API and the console alike (words.go).
//
// # The order index
//
// Search terms and totals follow from summary.go, and are written later, 128 orders a transaction, behind a cursor (index.go).
// A process that finds another at this work leaves it to that one. Readers add the orders after the cursor, and those of which
// an open ticket has moved. Any other change to a decided order's money or state must call orderChanged. The total of a search
// or of one customer covers the newest 1,000 orders. Refunds that belong to no order are in no total.
//
// # The sales sums
//
// The reports read sales_sums, which has each article's and each person's figures for the spans of the totals, and for each
// month of UTC. A shop's month is that one with a few hours added and taken out. A sale writes nothing for them. The job of the
// order index reckons 256 entries of the journal or web orders outside the write lock, and writes them if sales_cursor has not
// moved meanwhile (sales_write.go). Readers add up to 1,000 more (TestSalesAgreeWhenEverSummed). A span's sums are lines of
// text in a few parts, which are joined as they grow. They name no customer, so pruning and forgetting leave them alone, and
// DropIndex has them made anew.
//
// The order index and a match mark a web order in sales_due. Its goods are then worked out from its statement
// (store/shop/goods_sold.go), and replace what sales_of_orders has of it. A trigger keeps an article's earlier cost,
// department and taxes in former_articles, so the order gets those of its moment.
//
// At a correction of a cost the cursor waits while the earlier sales with that cost are summed again (sales_costs.go).
//
// # The customer index
//
// A search finds a word anywhere in a customer's name or id by the trigrams in customer_trigrams, with one seek for each
// trigram and 4,096 customers. The job of the order index writes them, 128 customers a transaction (customers_index.go). A row
// whose indexed_as differs from its text is new or renamed, and readers add those rows. The index only yields candidates, whose
// texts are still compared. With more than 1,000 candidates, a search reads the customers in their order until its page is
// full. Forgetting a customer removes the trigrams in the same transaction.
//
// Some reads of pages pass over all their rows, none of which pile up with the years. They are the search for a word in the
// articles' names, the articles of a report, the open balances, and the search among the buyers' names. Those names are erased
// with their messages' bodies, after 30 days by default, and an index would keep traces of them.
package views
