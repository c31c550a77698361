package money

import (
	"math/big"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

func TestUnreadableIsNeverZero(t *testing.T) {
	for _, text := range []string{"", "-", ".5", "5.", "1e3", "1,5", " 1", "+1", "--1", "NaN", "1.0000000001", "1234567890123456789"} {
		if a, err := Parse(text); err == nil {
			t.Errorf("%q was read as %s", text, a)
		}
	}
}

func TestArithmeticAgreesWithFractions(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	draw := func() (Amount, *big.Rat) {
		text := []string{"", "-"}[r.IntN(2)] + strconv.FormatInt(r.Int64N([]int64{2, 100, 1e15}[r.IntN(3)]), 10)
		if places := r.IntN(6); places > 0 {
			text += "." + strconv.Itoa(100000 + r.IntN(3)*r.IntN(50000))[1:places+1]
		}
		a, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		exact, _ := new(big.Rat).SetString(text)
		return a, exact
	}
	for range 5000 {
		a, x := draw()
		b, y := draw()
		places := max(a.Places(), b.Places())
		sum, difference := new(big.Rat).Add(x, y), new(big.Rat).Sub(x, y)
		if a.Add(b).String() != sum.FloatString(places) || a.Sub(b).String() != difference.FloatString(places) || a.Cmp(b) != x.Cmp(y) {
			t.Fatalf("%s and %s: sum %s, difference %s, order %d", a, b, a.Add(b), a.Sub(b), a.Cmp(b))
		}
		short, err := Parse(a.Short().String())
		if err != nil || !short.Equal(a) || a.Less(b).Sign() != max(0, difference.Sign()) || !Min(a, b).Add(Max(a, b)).Equal(a.Add(b)) || Min(a, b).Above(a) {
			t.Fatalf("%s and %s: short %s, less %s, least %s", a, b, short, a.Less(b), Min(a, b))
		}
	}
}

// Of takes a short way where it only rounds. Twice the half of an amount takes the long one.
func TestRoundingAgreesWithALongDivision(t *testing.T) {
	for _, text := range strings.Fields("0 0.5 0.004 0.005 1.995 9.999999999 2.000000001 123456.78945") {
		for places := range mostPlaces + 1 {
			a, _ := Parse(text)
			for _, a := range []Amount{a, a.Neg()} {
				got, want := a.Of(Whole(3), Whole(3), places), a.Add(a).Of(Whole(1), Whole(2), places)
				if got != want {
					t.Errorf("%v with %d decimals is %v, want %v", a, places, got, want)
				}
			}
		}
	}
}
