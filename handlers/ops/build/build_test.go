package build

import "testing"

func TestLineNamesOnlyAKnownCommit(t *testing.T) {
	for commit, want := range map[string]string{"unknown": "comanda dev", "0123456789abcdef": "comanda dev (0123456789ab)"} {
		if got := (Version{Version: "dev", Commit: commit}).Line(); got != want {
			t.Errorf("the commit %s gives %q, want %q", commit, got, want)
		}
	}
}
