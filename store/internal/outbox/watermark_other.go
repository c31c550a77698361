//go:build !linux

package outbox

func watermarks(string) []int64 { return nil }

func watermark(string, int64) {}
