package shop

import "testing"

func TestFold(t *testing.T) {
	for text, want := range map[string]string{
		" Doña  LUPE": "dona lupe", "Don\u0303a\u00a0Lupe\u200b": "dona lupe", "ＣＵＳ-7": "cus-7", "Straße": "strasse", "कुल": "कुल",
	} {
		if got := Fold(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
