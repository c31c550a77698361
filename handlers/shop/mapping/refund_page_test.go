package mapping

import "testing"

func TestOddEntryHidesNoRefund(t *testing.T) {
	good := map[string]any{"gateway_id": "re_1", "amount": "3.00", "is": "done"}
	for _, odd := range []any{nil, map[string]any{"amount": "1"}, map[string]any{"gateway_id": "re_2", "amount": "1", "at": "x", "is": "odd"}} {
		rows, _, err := RefundPage(map[string]any{"refunds": []any{odd, good}}, "", "MXN")
		if err == nil || len(rows) == 0 || rows[len(rows)-1].Movements[0].Amount != "3.00" {
			t.Errorf("beside %v: %+v, %v", odd, rows, err)
		}
		for _, row := range rows {
			if row.Movements[0].State == "odd" {
				t.Errorf("a state that the book refuses: %+v", row)
			}
		}
	}
}
