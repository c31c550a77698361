// Package centre keeps several boxes in one view. A box reports its orders as they stand, in one ticket at a time
// (forward.go), and the centre records them apart from its own orders (box_record.go).
//
// It may call the views for an order's summary, the shop and the outbox. Beside its own tables it changes only the tickets
// of reports.
package centre
