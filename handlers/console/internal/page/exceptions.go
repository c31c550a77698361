package page

import "comanda/schema/till"

// exceptionList is the data of the template "exceptions".
type exceptionList struct {
	Entries []till.Entry
	Kind    till.ExceptionKind // the only one that is shown, or ""
	ToPaper bool               // a sale leads to its paper, since the reader may not open its order
}

func exceptionsOf(entries []till.Entry, kind till.ExceptionKind, toPaper bool) exceptionList {
	return exceptionList{entries, kind, toPaper}
}

// Link leads to an entry's sale, or else to its paper.
func (l exceptionList) Link(e till.Entry) string {
	if e.OrderID == "" || l.ToPaper {
		return PaperPath(e.Number)
	}
	return OrderPath(e.OrderID)
}
