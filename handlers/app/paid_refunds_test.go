package app_test

import "testing"

// The first page tells of settings that refund paid orders until the owner has confirmed them as they stand.
func TestRefundsOfPaidOrdersAreConfirmed(t *testing.T) {
	inEmptyShop(t, func(s *tillShop) {
		const asks, well = "Yes, refund such orders", "All is well"
		startWith := func(lines string) {
			text := "[[source]]\nname = 'shop'\npreset = 'woocommerce'\nsignature = 'none'\n" + lines
			s.startAgain("--config", s.write("shop.toml", text))
		}
		confirm := func(rule, status string) { s.Helper(); s.send("POST", "/settings/refunds", "rule="+rule).has(status) }

		startWith("")
		s.page("/").has("Paid orders would be refunded", "So is every paid order of a customer who has no limit", asks).lacks(well)
		confirm("shop+refund+simulated", "303")
		startWith("")
		s.page("/").has(well).lacks(asks)

		startWith("unknown = 'accept'\n")
		confirm("shop+refund+simulated", "409") // the page of a moment ago
		s.page("/").has("Orders of customers without a limit are accepted", asks).lacks(well)
		confirm("shop+accept+simulated", "303")

		startWith("credit = false\n")
		s.page("/").has(well).lacks(asks)
		startWith("unknown = 'accept'\n")
		s.page("/").has(asks)
		confirm("shop+accept+simulated", "303")

		startWith("unknown = 'accept'\n[refund]\nurl = 'http://127.0.0.1:9000/refunds'\n")
		s.page("/").has("Paid orders can be refunded", asks).lacks("simulated until")
	})
}
