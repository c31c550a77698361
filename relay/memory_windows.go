package relay

import "errors"

// dataLimit is the limit that `ulimit -d` sets on Unix.
func dataLimit() (uint64, error) { return 0, errors.ErrUnsupported }
