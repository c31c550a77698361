package settings

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"comanda/handlers/settings/config"
)

// A key of a table has the default of its flag, takes the same values, and refuses the others in the same words.
func TestTableIsReadAsFlagsAre(t *testing.T) {
	var byFlag targetFlags
	k, err := kong.New(&byFlag, kong.NoDefaultHelp(), kong.Vars{"target": "receipt", "accept": usualAccept("receipt")})
	if err != nil {
		t.Fatal(err)
	}
	values := []string{"", "0", "1", "-3", "0x10", "1_0", "99999999999999999999", "90s", "1h30m", "YES", "no", "true", "false", "Perhaps", "any", "uuid", " uuid"}
	for _, flag := range k.Model.Flags {
		for _, text := range values {
			setting := config.Setting{Value: text}
			if flag.IsSlice() {
				if text == "" {
					continue // no item on the command line, and an empty one in a list
				}
				setting.Value = []any{text, "more"}
			}
			_, flagErr := k.Parse([]string{"--" + flag.Name + "=" + setting.Text()})
			var byTable targetFlags
			tableErr := byTable.set(config.Target{Name: "receipt", Effect: true, Flags: map[string]config.Setting{flag.Name: setting}})

			want := strings.TrimPrefix(fmt.Sprint(flagErr), "--")
			if strings.Contains(want, "must be one of") {
				want = fmt.Sprintf("%s must be one of %s, not %q", flag.Name, flag.Enum, text)
			}
			if fmt.Sprint(tableErr) != want {
				t.Errorf("%s = %q gives %v, want %s", flag.Name, text, tableErr, want)
			}
			if flagErr == nil && !reflect.DeepEqual(byTable, byFlag) {
				t.Errorf("%s = %q gives\n%+v, and the flag\n%+v", flag.Name, text, byTable, byFlag)
			}
		}
	}
}

// One of several [[refund]] keeps what the flags say, except where it has a key of its own.
func TestTableGoesOverFlags(t *testing.T) {
	f := targetFlags{Rate: "1/s", Concurrency: 9, RejectCodes: []string{"old"}}
	keys := map[string]config.Setting{"concurrency": {Value: "2"}, "reject-codes": {Value: []any{"a,b", "c"}}}
	if err := f.set(config.Target{Name: "refund.stripe", Flags: keys}); err != nil {
		t.Fatal(err)
	}
	want := targetFlags{Rate: "1/s", Concurrency: 2, RejectCodes: []string{"a,b", "c"}}
	if !reflect.DeepEqual(f, want) {
		t.Errorf("got %+v, want %+v", f, want)
	}
}
