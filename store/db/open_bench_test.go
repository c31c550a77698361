package db

import "testing"

// BenchmarkOpen measures Open and Close, which every command and nearly every test pays for.
func BenchmarkOpen(b *testing.B) {
	cycle := func(b *testing.B, path string) {
		if err := open(b, path, Options{Readers: 4}).Close(); err != nil {
			b.Fatal(err)
		}
	}
	b.Run("fresh", func(b *testing.B) {
		for b.Loop() {
			cycle(b, newPath(b))
		}
	})
	b.Run("existing", func(b *testing.B) {
		path := newPath(b)
		cycle(b, path)
		for b.Loop() {
			cycle(b, path)
		}
	})
}
