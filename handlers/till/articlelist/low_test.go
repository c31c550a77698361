package articlelist

import (
	"testing"
	"time"

	"comanda/schema/money"
	"comanda/schema/till"
)

func TestPaceIsThatOfTheDaysTraded(t *testing.T) {
	const day = 24 * time.Hour
	for traded, want := range map[time.Duration]string{-day: "2", time.Hour: "2", 9*day + time.Hour: "20", 400 * day: "60"} {
		if got := NewLow(till.Article{Stock: new(money.Whole(20))}, money.Whole(10), traded).Lasts.String(); got != want {
			t.Errorf("after %v of trade, the stock lasts %s days, want %s", traded, got, want)
		}
	}
}
