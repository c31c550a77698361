//go:build unix

package platform

import "fmt"

// inSidecar has the birth time, since a new file often gets the inode of the deleted one whose place it takes.
func (id Identity) inSidecar() string { return fmt.Sprintf("%x.%x", uint64(id.Inode), id.BornAt) }
