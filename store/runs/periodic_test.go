package runs

import (
	"testing"
	"time"
	_ "time/tzdata" // the zones of the test, whatever the machine knows
)

func TestStoredRulesGiveTheZonesOffsets(t *testing.T) {
	for _, name := range []string{"UTC", "America/Santiago", "America/Mexico_City", "Australia/Lord_Howe"} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		stored, err := Schedule{Zone: "Local", zoneRules: ZoneRules(zone)}.Location()
		if err != nil {
			t.Fatal(err)
		}
		for at := time.Date(2020, 1, 1, 0, 0, 0, 0, zone); at.Year() < 2100; at = at.Add(71 * time.Hour) {
			got, want := at.In(stored).Format(time.RFC3339), at.Format(time.RFC3339)
			if got != want {
				t.Fatalf("%s: got %s, want %s", name, got, want)
			}
		}
	}
}
