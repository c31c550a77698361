package book

import "comanda/schema/money"

// Report is all that a vendor says of an order's or a payment's money in one webhook, list entry or list of refunds.
// Booking a report again changes nothing.
type Report struct {
	// Movements are refunds and chargebacks. The teller fills in Kind, Teller, State, Amount, Currency, At, Lines, Keyless
	// and the names. One without any name must be of the kind Sum.
	Movements []Movement
	Payments  []string      // all names of the one payment that the report is about, such as a charge and its intent
	Complete  bool          // a shop lists every refund that it has of the order
	At        int64         // when the order last changed at the vendor; 0 if it does not say
	Total     *money.Amount // the order's total now, if that may differ from the amount that was paid
	NamedSum  *money.Amount // the vendor's sum of refunds, if it gives one and all of that has names; it shows a fall
	Ends      Says          // Cancelled, Released or ""
	Trashed   bool          // it is Cancelled only in that it was moved to the trash
	AllBack   bool          // all money of the payment has gone back, whatever Movements say
	Dispute   *Movement     // a chargeback without a name, of a shop that only says how a dispute stands; Failed if there is none
	Corrects  bool          // the shop has replaced the first of Payments by the others
	Original  bool          // its source is set to copy nothing, so each of its records and sums is Original
	Out       *StockOut     // the pieces that the shop counts as out of its stock; nil if it does not say

	// EndDispute has the OwnID of each record that is the loss of the order's dispute, if it first comes with that one's end.
	EndDispute []string
}
