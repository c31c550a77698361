//go:build integration

package simulation

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"time"
)

// Each actor draws from a stream of its own, and so does each turn of the walk. When the program changes, an actor may
// draw more or less often than before, and all the others still draw what they did.

// stream returns dice that depend on the seed and on a name alone.
func (w *world) stream(name ...any) *rand.Rand {
	sum := sha256.Sum256(fmt.Appendln(nil, w.root, name))
	return rand.New(rand.NewPCG(binary.BigEndian.Uint64(sum[:]), binary.BigEndian.Uint64(sum[8:])))
}

// turn gives the walk other dice until end is called. Turns nest, as in "round 7/step/try 0".
func (w *walk) turn(name ...any) (end func()) {
	dice, outer := w.dice, w.turnName
	w.turnName += "/" + fmt.Sprint(name...)
	w.dice = w.stream(w.turnName)
	return func() { w.dice, w.turnName = dice, outer }
}

func (w *walk) chance(percent int) bool { return chance(w.dice, percent) }

func (w *walk) upTo(d time.Duration) time.Duration { return upTo(w.dice, d) }

func oneOf[T any](w *walk, choices ...T) T { return pick(w.dice, choices...) }

func chance(dice *rand.Rand, percent int) bool { return dice.IntN(100) < percent }

func upTo(dice *rand.Rand, d time.Duration) time.Duration {
	return time.Duration(dice.Int64N(int64(d)))
}

// pick is the zero value if there is no choice.
func pick[T any](dice *rand.Rand, choices ...T) (chosen T) {
	if len(choices) > 0 {
		chosen = choices[dice.IntN(len(choices))]
	}
	return chosen
}
