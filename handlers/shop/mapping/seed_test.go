package mapping

import (
	"flag"
	"testing"
)

func TestMain(m *testing.M) {
	// Every run draws the same inputs. The flag -rapid.seed=0 draws new ones.
	err := flag.Set("rapid.seed", "1")
	if err != nil {
		panic(err)
	}
	m.Run()
}
