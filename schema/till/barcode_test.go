package till

import (
	"fmt"
	"slices"
	"testing"
)

func TestCodesThatAreOne(t *testing.T) {
	for _, c := range []struct {
		a, b string
		one  bool
	}{
		{"03145627", "031200004567", true},
		{"04963406", "049000006346", true},
		{"04963406", "0049000006346", true},
		{"4963406", "49000006346", true}, // both from a spreadsheet
		{"07892135", "078900000215", true},
		{"00010016", "10016", false},
		{"00012348", "12348", false}, // an EAN-8 that is no UPC-E
		{"00012348", "0000000012348", true},
		{"00010017", "10017", true},   // no barcode
		{"0000010016", "10016", true}, // no barcode has ten digits
		{"010016", "10016", true},
		{"a-1", "A-1", true},
	} {
		if one := CodeKey(c.a) == CodeKey(c.b); one != c.one {
			t.Errorf("%s and %s are one: %v", c.a, c.b, one)
		}
	}
}

// Shops count their own codes upwards, so neighbours must stay apart. Each form of a UPC leads to the other's stored key.
func TestShortCodesStayApart(t *testing.T) {
	owners := map[string]string{}
	for n := 1_200_000; n < 1_260_000; n++ {
		code := fmt.Sprint(n)
		key := CodeKey(code)
		if other, taken := owners[key]; taken {
			t.Fatalf("%s and %s are one", code, other)
		}
		owners[key] = code
		findEachOther := slices.Contains(IndexKeys(key), code) && slices.Contains(IndexKeys(code), key)
		if !findEachOther {
			t.Fatalf("%s is looked for under %v, and %s under %v", code, IndexKeys(code), key, IndexKeys(key))
		}
	}
}
