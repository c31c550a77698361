package creditlist

// Options are the first two Choices.
//
// Deprecated: use Choices.
type Options struct{ Currency, Decimal string }

// Read reads a file whose columns and source are not chosen.
//
// Deprecated: use ReadAs.
func Read(data []byte, opt Options) List {
	return ReadAs(data, Choices{Currency: opt.Currency, Decimal: opt.Decimal})
}
