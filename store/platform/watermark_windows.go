package platform

func watermarks(path string) []int64 { return sidecarWatermarks(path) }

func setWatermark(path string, seq int64) { setSidecarWatermark(path, seq) }
