package db

import "testing"

func TestPerCentIsRoundedUp(t *testing.T) {
	if percent(95, 5) != 95 || percent(951, 49) != 96 || percent(0, 0) != 0 || percent(0, 7) != 0 {
		t.Error("parts are wrong")
	}
}
