package target

import (
	"reflect"
	"testing"

	"comanda/store/outbox"
)

// A leading space sends a payload down the general path.
func TestFixedLetterEqualsTheGeneralOne(t *testing.T) {
	configs := []Config{{}, {Verbatim: true, Method: "put", Headers: map[string]string{"x-a": "1"}}, {Send: "{b: .a}"}}
	for _, config := range configs {
		for _, address := range []string{"http://127.0.0.1/mail?a=1", "http://127.0.0.1/{order_id}"} {
			d, err := New([]Config{config}, 0, address, "")
			if err != nil {
				t.Fatal(err)
			}
			letterOf := func(payload string) (outbox.Request, error) {
				return d.Request(outbox.Outgoing{Work: outbox.Work{AggregateID: "7", Payload: payload}, LedgerType: "mail"}, nil)
			}
			for _, payload := range []string{`{"a":1}`, `{"a":`, `[1]`, "{\"a\":\"\xff\"}"} {
				got, gotErr := letterOf(payload)
				want, wantErr := letterOf(" " + payload)
				if config.Verbatim {
					want.Body = []byte(payload)
				}
				if !reflect.DeepEqual(got, want) || (gotErr == nil) != (wantErr == nil) {
					t.Errorf("%q to %s gives %+v, %v; want %+v, %v", payload, address, got, gotErr, want, wantErr)
				}
			}
		}
	}
}

func TestOnlyATableWithoutGoodsIgnoresThem(t *testing.T) {
	for amend, want := range map[string]bool{".": true, ". + {$goods}": false} {
		d, err := New([]Config{{Send: ".", Amend: amend}}, 0, "http://127.0.0.1/", "")
		if err != nil {
			t.Fatal(err)
		}
		if d.IgnoresGoods() != want {
			t.Errorf("with amend = %q IgnoresGoods is %v", amend, !want)
		}
	}
}
