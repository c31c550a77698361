package runs

import "testing"

func TestMaskHidesJoinedValues(t *testing.T) {
	mask := privateInput{data: `{"street":"Tinoco 2","zip":"68000","country":"MX"}`}.masker()
	got := mask(`{"to":"TINOCO 2, Centro","id":"ch_68000","in":"MX","note":""}`)
	const want = `{"to":"…","id":"ch_68000","in":"MX","note":""}`
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
