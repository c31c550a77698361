package btree

import "math"

// reader takes bytes from the front of a slice. Once it has run over the end, it has failed and returns zeros.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) take(n int64) []byte {
	if n < 0 || n > int64(len(r.rest)) {
		r.failed = true
		return nil
	}
	taken := r.rest[:n]
	r.rest = r.rest[n:]
	return taken
}

// integer reads a signed big-endian number of n bytes.
func (r *reader) integer(n int64) (value int64) {
	for i, b := range r.take(n) {
		if i == 0 {
			value = int64(int8(b))
		} else {
			value = value<<8 | int64(b)
		}
	}
	return value
}

func (r *reader) uint32() uint32 { return uint32(r.integer(4)) }

func (r *reader) varint() (value int64) {
	for range 8 {
		b := r.integer(1)
		value = value<<7 | b&0x7f
		if b >= 0 {
			return value
		}
	}
	return value<<8 | r.integer(1)&0xff
}

// value reads a value of a serial type.
func (r *reader) value(serial int64) any {
	switch {
	case serial == 0:
		return nil
	case serial >= 1 && serial <= 4:
		return r.integer(serial)
	case serial == 5:
		return r.integer(6)
	case serial == 6:
		return r.integer(8)
	case serial == 7:
		return math.Float64frombits(uint64(r.integer(8)))
	case serial == 8 || serial == 9:
		return serial - 8
	case serial >= 12 && serial%2 == 0:
		return r.take((serial - 12) / 2)
	case serial >= 13:
		return string(r.take((serial - 13) / 2))
	}
	r.failed = true
	return nil
}

// Row is a row of a table, or an entry of an index.
type Row struct {
	ID     int64 // 0 unless its table has rowids
	record []byte

	// IsBlanked says that the record has zeros just where a disk would leave them: see isBlanked.
	IsBlanked bool
	// EndsBlank says that its part on the leaf page has only zeros from a sector's border on. Padding can look the same.
	EndsBlank bool
}

// Values returns nil, int64, float64, string or []byte for each stored column. ok is false if the record is malformed.
func (row Row) Values() (values []any, ok bool) {
	body := reader{rest: row.record}
	headerSize := body.varint()
	sizeBytes := int64(len(row.record) - len(body.rest))
	header := reader{rest: body.take(headerSize - sizeBytes)}
	for len(header.rest) > 0 && !body.failed {
		values = append(values, body.value(header.varint()))
	}
	return values, len(values) > 0 && !header.failed && !body.failed && len(body.rest) == 0
}
