//go:build !linux

package store

func watermarks(string) []int64 { return nil }

func watermark(string, int64) {}
