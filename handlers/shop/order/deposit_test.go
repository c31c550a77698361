package order

import (
	"slices"
	"strings"
	"testing"
)

// withMore returns a good order of 1,000.00 with further members.
func withMore(members string) string {
	return "{" + members + "," + with("amount", "1000")[1:]
}

func TestADepositPutsTheRestOnCredit(t *testing.T) {
	for members, want := range map[string]struct {
		unpaid        bool
		deposit, rest string
	}{
		`"deposit":200`:                  {true, "200.00", "800.00"},
		`"deposit":"0.5","unpaid":true`:  {true, "0.50", "999.50"},
		`"deposit":0`:                    {true, "0.00", "1000.00"},
		`"deposit":null`:                 {false, "0", "1000.00"},
		`"deposit":"1000.00"`:            {false, "0", "1000.00"},
		`"deposit":1e3,"unpaid":true`:    {false, "0", "1000.00"},
		`"deposit":1000,"unpaid":false`:  {false, "0", "1000.00"},
		`"deposit":999.99,"unpaid":null`: {true, "999.99", "0.01"},
	} {
		o := mustDecode(t, withMore(members))
		if o.Unpaid != want.unpaid || o.Deposit.String() != want.deposit || o.Rest().String() != want.rest {
			t.Errorf("%s: unpaid %v, deposit %s, rest %s; want %+v", members, o.Unpaid, o.Deposit, o.Rest(), want)
		}
	}
}

func TestADepositThatCannotBeIsRefused(t *testing.T) {
	for members, want := range map[string]string{
		`"deposit":1000.01`:            "must not be more than the amount of 1000.00",
		`"deposit":200,"unpaid":false`: "must be the whole amount when unpaid is false",
		`"deposit":-1`:                 "must not be negative",
		`"deposit":"0.001"`:            "must have no digits beyond the 2 decimals of MXN",
		`"deposit":"1,000"`:            "must be a plain decimal number",
		`"deposit":true`:               "must be a number",
	} {
		p := problemOf(t, withMore(members))
		if len(p.Faults) != 1 || p.Faults[0].Pointer != "/deposit" || !strings.HasPrefix(p.Faults[0].Detail, want) {
			t.Errorf("%s: %+v, want one fault of /deposit that %s", members, p.Faults, want)
		}
	}
	if got := pointersOf(t, `{"deposit":5,`+with("amount", `"x"`)[1:]); !slices.Equal(got, []string{"/amount"}) {
		t.Errorf("beside an unreadable amount the faults are %v", got)
	}
	if p := problemOf(t, withMore(`"Deposit":5`)); p.Type != typeDuplicateKey {
		t.Errorf("another spelling gives %v", p)
	}
}

func TestADepositIsPartOfTheOrder(t *testing.T) {
	read := func(members string) *Order { return mustDecode(t, withMore(members)) }
	paid, none, some, more := read(`"x":1`), read(`"deposit":0`), read(`"deposit":200`), read(`"deposit":300`)
	if paid.Digest() != none.Digest() || paid.Digest() != read(`"deposit":1000`).Digest() {
		t.Error("an order without a deposit has another digest than before")
	}
	if some.Digest() == none.Digest() || some.Digest() == more.Digest() || some.Digest() != read(`"deposit":"200.000"`).Digest() {
		t.Error("the digest does not follow the deposit's value")
	}
	for _, other := range []*Order{none, more} {
		if got := Differs(some, other); !slices.Equal(got, []string{"deposit"}) {
			t.Errorf("a deposit of %s differs from 200 in %v", other.Deposit, got)
		}
	}
	if got := append(Differs(some, paid), Differs(paid, some)...); got != nil {
		t.Errorf("an order that is paid now differs in %v", got)
	}
}

func TestRefsAreKeptAsATargetReadsThem(t *testing.T) {
	for members, want := range map[string]string{
		`"refs": {"payment": "pi_1"} `:    `{"payment": "pi_1"}`,
		`"refs":"{\"payment\":\"pi_1\"}"`: `{"payment":"pi_1"}`,
		`"refs":[1]`:                      "",
		`"x":{"refs":{"payment":"pi_1"}}`: "",
	} {
		if got := mustDecode(t, withMore(members)).Refs; got != want {
			t.Errorf("%s has the refs %q, want %q", members, got, want)
		}
	}
	if got := pointersOf(t, withMore(`"shared_payment":"yes"`)); !slices.Equal(got, []string{"/shared_payment"}) {
		t.Errorf("faults %v", got)
	}
}
