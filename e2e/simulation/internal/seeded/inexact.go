//go:build !seeded

package seeded

// Exact reports whether one seed gives one history.
const Exact = false

func reseedRuntime(uint64) {}
