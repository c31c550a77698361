package app_test

import (
	"fmt"
	"testing"

	"comanda/store/lab/testrun"
)

// Four mugs are lowered to two, which are paid on delivery. Day keeps that payment, and the sales follow the lines.
func TestSumsOfAnOrderThatIsLoweredCollectedAndRaised(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	const source = "[[source]]\nname = 'wc'\npreset = 'woocommerce'\nsignature = 'none'\ncredit = false\nown-sales = true\n"
	inStockShop(t, source, func(shop *stockShop) {
		s := &trashShop{stockShop: shop}
		s.stockUp(keepings[0])
		s.createdAt = s.now()
		s.deliver(s.version("processing", 4, "4", ""))
		s.deliver(s.version("processing", 2, "2", ""))
		paid := fmt.Sprintf(`"date_paid_gmt":%q,`, s.now())
		for mugs := 2; mugs <= 5; mugs++ {
			s.deliver(s.version("completed", mugs, fmt.Sprint(mugs), paid))
			got := s.sums("year")
			want := reportedSums{day: "200.00", sales: fmt.Sprint(mugs, "00.00"), cost: fmt.Sprint(mugs, ".00")}
			if got != want {
				s.Errorf("%d mugs: got %+v, want %+v", mugs, got, want)
			}
		}
	})
}
