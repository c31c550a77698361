//go:build !unix

package crash

import "os"

// sendToSelf ends the process: there are no such signals here, and nothing can be stopped.
func (s SelfSignal) sendToSelf() { os.Exit(137) }
