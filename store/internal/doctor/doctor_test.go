package doctor

import "errors"

var errOfTest = errors.New("of the test")
