package platform

import "fmt"

// A copy replaces a file's streams and attributes too, so Windows has only the sidecar.

func attributeWatermarks(string) []int64  { return nil }
func setAttributeWatermark(string, int64) {}

// inSidecar leaves the birth time out, since a copy may overwrite it. NTFS gives no later file the same index.
func (id Identity) inSidecar() string { return fmt.Sprintf("%x", uint64(id.Inode)) }
