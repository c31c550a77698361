package shop

// EnterAgain notes the money of an open difference in this file, and closes the difference. It sends nothing. entered is
// false if that money has arrived since, or the difference is closed already. It may return ErrCannotEnter.
func (tx *Tx) EnterAgain(difference int64, who string) (entered bool, err error) {
	return false, ErrCannotEnter
}
