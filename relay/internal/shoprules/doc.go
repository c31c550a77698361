// Package shoprules has what a shop adds to a send: the reads before a refund, the gate, the refund limits, and after a restore the
// lookup of an order's other decision. It implements job.Shop and local.Shop, and only package relay imports it.
//
// # News before a refund
//
// A refund that waits for its sources (wait.go) stays pending and is charged nothing. The read of its order's records
// (records.go) is left out if the target is that very shop and its list can be read. The payment's list (list.go) is
// also read before a lost response is looked up or left to a person.
//
// A list that is refused is a row of read_troubles, and one that can't be understood a row of garbled_lists.
//
// The relay has no key of a shop. It leaves a wish in record_reads (store/shop/record_reads.go) and keeps its claim
// until a server has ended it, so each read belongs to one send, in a single pass too. The server keeps what is new as a
// delivery, in the transaction that ends the wish. A short lease shortens the wait for it. After a read that was late the relay
// waits only 5 s, since it holds a worker. A failed read is a row of read_troubles. Where one order tells all that its source's
// lists would, as at WooCommerce, the refund waits for those lists only if that read has failed.
//
// Only the messages that were there at a refund's first look count, so a stream of webhooks can't starve it. The process keeps
// that mark in memory; a new process sets a new one.
//
// The relay and the server that reads a source's list may be two processes. They meet in sources.list_state
// (store/shop/sources_list.go): a missed request marks the lists as behind, the next refund that is ready makes them
// wanted, and the server reads them at once. A source without a working webhook also counts as behind for a new refund, unless
// such a read ended in the last ten seconds. A read that fails lets the refunds go that have waited for it, and those of the
// next ten seconds; a later one wants the list again, unless its relay runs in single passes. Every wait for a server has a
// time limit, since it may be down.
//
// A keyless gateway repeats nothing of ours in its list. There a first send waits while another refund of the payment has an
// unknown send without an id, so a new id has at most one ticket that it can belong to.
//
// # Checks after the send
//
// Package recheck makes them, at the gateways that recheck.go here describes to it.
package shoprules
