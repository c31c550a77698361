package access

import "comanda/schema/till"

// Readable returns entries of the till as the visitor may read them. A cashier gets no correction, since it may name a
// cost or what stays in a drawer, and gets the closings of others without what stays.
func (v Visitor) Readable(entries []till.Entry) []till.Entry {
	if !v.IsCashier() {
		return entries
	}
	readable := make([]till.Entry, 0, len(entries))
	for _, e := range entries {
		if e.Kind != till.Correction {
			readable = append(readable, e.BlindFor(v.Name()))
		}
	}
	return readable
}
