// Package centre keeps several boxes in one view. A box reports its orders as they stand, in one ticket at a time
// (forward.go), and the centre records them apart from its own orders (box_record.go).
//
// It may call the views for an order's summary, the shop and the outbox. Beside its own tables it changes only the tickets
// of reports.
//
// The order index marks a box's orders as due, and forward.go reports them as they stand, in one numbered ticket at a time. The
// centre (box_record.go) keeps them apart from its own orders, and its answer shows which end has lost data
// (TestCentreAgreesWithBox). A box without orders reports every 10 minutes. The centre keeps the orders for ever, does not
// check their figures, and refuses orders of its own with a box's prefix. The table [centre] also takes timeout, rate and
// insecure-http.
package centre
