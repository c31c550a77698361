package till

import (
	"errors"
	"fmt"
	"testing"

	"comanda/schema/money"
)

func TestRepricing(t *testing.T) {
	parse := func(text string) money.Amount {
		a, err := money.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	for _, c := range []struct {
		currency                   Currency
		price, percent, step, want string
	}{
		{"MXN", "18.00", "7", "0", "19.26"},
		{"MXN", "18.00", "7", "0.50", "19.50"},
		{"MXN", "18.00", "7", "1.00", "19.00"},
		{"MXN", "18.00", "-12.5", "0.10", "15.80"},
		{"MXN", "10.45", "10", "0.01", "11.50"}, // 11.495
		{"MXN", "10.45", "10", "1", "11.00"},    // not by way of 11.50
		{"MXN", "10.20", "1", "1", "stays"},     // a raise lowers nothing
		{"MXN", "10.80", "-1", "1", "stays"},
		{"MXN", "0.40", "10", "1", "stays"},
		{"MXN", "0.00", "-100", "0", "stays"},
		{"MXN", "0.40", "-10", "1", "zero_price Sal"},
		{"MXN", "18.00", "-100", "0", "zero_price Sal"},
		{"MXN", "18.00", "-150", "0", "zero_price Sal"},
		{"MXN", "9999999999.00", "500", "0", "huge_price Sal"},
		{"CLP", "990", "7", "10", "1060"},
		{"CLP", "990", "7", "0.50", "1059"},
		{"KWD", "1.250", "3", "0.005", "1.290"},
	} {
		by := Repricing{Percent: parse(c.percent), Step: parse(c.step)}
		change, changes, err := by.Change(Article{Name: "Sal", Currency: c.currency, Price: new(parse(c.price))})
		got := "stays"
		var refused *Refusal
		if errors.As(err, &refused) {
			got = fmt.Sprint(refused.Code, " ", refused.Name)
		} else if changes {
			got = change.New.String()
		}
		if got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestPercent(t *testing.T) {
	for _, typed := range []Typed{"", "0", "-5", "diez", "501", "1,000", "7.125", "7501000000012"} {
		if percent, err := typed.Percent(); err == nil {
			t.Errorf("%q is read as %s per cent", typed, percent)
		}
	}
	if percent, _ := Typed("7,5").Percent(); percent.String() != "7.5" {
		t.Errorf("7,5 is read as %s", percent)
	}
}
