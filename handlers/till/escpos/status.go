package escpos

// Query is a real-time request for a status. A printer answers it with one byte, also while it is stopped.
type Query byte

// The queries.
const (
	AskOnline       Query = 1
	AskOfflineCause Query = 2
	AskPaper        Query = 4
)

// Bytes is the command.
func (q Query) Bytes() []byte { return []byte{0x10, 0x04, byte(q)} }

// IsAnswer tells the answer to a query from other bytes that a printer may send, such as those of flow control.
func IsAnswer(b byte) bool { return b&0x93 == 0x12 }

// Status is what a printer has said of itself. The zero value is a printer that is ready.
type Status struct {
	IsOffline    bool
	IsCoverOpen  bool
	IsOutOfPaper bool
}

// Read adds the answer to a query.
func (s *Status) Read(q Query, answer byte) {
	switch q {
	case AskOnline:
		s.IsOffline = answer&0x08 != 0
	case AskOfflineCause:
		s.IsCoverOpen = answer&0x04 != 0
		s.IsOutOfPaper = s.IsOutOfPaper || answer&0x20 != 0
	case AskPaper:
		s.IsOutOfPaper = s.IsOutOfPaper || answer&0x60 == 0x60
	}
}

// Marker is GS r 1. It asks for the paper sensor too, but waits in the printer's buffer. So its answer proves that all before it
// is printed, and a printer that has stopped gives none.
const Marker = "\x1dr\x01"

// IsMarkerAnswer tells that answer from a query's, and from flow control.
func IsMarkerAnswer(b byte) bool { return b&0x90 == 0 }

// ReadMarker adds the answer to a Marker.
func (s *Status) ReadMarker(answer byte) { s.IsOutOfPaper = s.IsOutOfPaper || answer&0x0c == 0x0c }
