package jq_test

import (
	"strings"
	"testing"

	"comanda/schema/jq"
)

func TestLocalTimeFollowsTheZone(t *testing.T) {
	const source = `fromdate | [strflocaltime("%Y-%m-%d %H:%M %z"), (localtime | tojson, strflocaltime("%H:%M:%S %Z"))] | join(", ")`
	for zone, want := range map[string]string{
		"America/Mexico_City": "2027-01-31 23:30 -0600, [2027,0,31,23,30,7.5,0,30], 23:30:07 CST",
		"Asia/Kolkata":        "2027-02-01 11:00 +0530, [2027,1,1,11,0,7.5,1,31], 11:00:07 IST",
	} {
		program, err := jq.Compile(jq.InZone(source, zone), nil)
		if err != nil {
			t.Fatal(err)
		}
		got, err := program.Run(t.Context(), oneValue, "2027-02-01T05:30:07.5Z")
		if err != nil || got[0] != want {
			t.Errorf("%s: got %v, %v, want %s", zone, got, err, want)
		}
	}
}

func TestLocalTimeNeedsAZone(t *testing.T) {
	for _, source := range []string{`localtime`, `{a: (now | strflocaltime("%H"))}`, `-localtime[0]`} {
		if _, err := jq.Compile(jq.InZone(source, ""), nil); err == nil || !strings.Contains(err.Error(), "zone = ") {
			t.Errorf("%s: got %v", source, err)
		}
		if _, err := jq.Compile(jq.InZone(source, "UTC"), nil); err != nil {
			t.Errorf("%s: %v", source, err)
		}
	}
	const onlyNamed = `.localtime + "strflocaltime" # localtime`
	if got := jq.InZone(onlyNamed, "UTC"); got != onlyNamed {
		t.Errorf("got %s", got)
	}
}

func TestLocalTimeOfNoTime(t *testing.T) {
	for _, source := range []string{`"noon" | localtime`, `infinite | localtime`, `nan | localtime`, `[2027, "1"] | strflocaltime("%Y")`, `1 | strflocaltime(1)`} {
		program, err := jq.Compile(jq.InZone(source, "UTC"), nil)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := program.Run(t.Context(), oneValue, nil); err == nil || !strings.Contains(err.Error(), "needs") {
			t.Errorf("%s: got %v, %v", source, got, err)
		}
	}
}
