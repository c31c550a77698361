package app_test

import (
	"strings"
	"testing"
	"time"
)

func TestReportsKeepTheReleasedHeadingFailed(t *testing.T) {
	const note = "the column FAILED includes"
	inSoldShop(t, refundByLine+shopKeepsStock, func(s *stockShop) {
		s.says("FAILED", "report", "day")
		if strings.Contains(s.command("report", "day"), note) {
			s.Error("an empty column is explained")
		}
		s.shop.call("POST", "orders/7/refunds", amountByHand) // holds our refund
		s.ask("POST", here+"/api/orders/shop%2F7/refunds", `{"id":"R1","amount":116}`)
		time.Sleep(time.Minute)
		s.says(note, "report", "day")
		s.pageShows("/day", "<dt>Need attention</dt>")
		s.pageShows("/day?format=csv", ",Failed,Refunds failed,")
	})
}
