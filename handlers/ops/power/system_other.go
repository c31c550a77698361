//go:build !windows

package power

// System returns nil, since other systems stop their services when they are switched off.
func System() (*Machine, error) { return nil, nil }
