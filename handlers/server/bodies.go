package server

import (
	"io"
	"sync/atomic"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
)

// The memory limits for the bodies of all requests under way. The first freeBody bytes of each body are not counted, so
// large bodies can't keep an ordinary order out. The total is maxInFlight times freeBody plus mostBodies, 32 MiB
// (TestBodiesAreBounded).
const (
	freeBody   = 16 << 10
	mostBodies = 16 << 20
)

// bounded counts the bytes of a body as they arrive, so a sender that announces much and sends slowly takes no room from
// others.
type bounded struct {
	io.ReadCloser
	all     *atomic.Int64 // of every request under way
	read    int64
	counted int64
}

func (b *bounded) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.read += int64(n)
	if more := min(b.read, httpjson.MaxBody) - freeBody - b.counted; more > 0 { // bytes beyond httpjson.MaxBody are not kept
		b.counted += more
		if b.all.Add(more) > mostBodies {
			return 0, problem.NotNow("busy", 1, "too many large bodies at once; nothing was kept", nil)
		}
	}
	return n, err
}

// Close gives the body's share of the room back. A handler calls it before a long wait, once it holds nothing of the body.
func (b *bounded) Close() error {
	b.giveBack()
	return b.ReadCloser.Close()
}

func (b *bounded) giveBack() {
	b.all.Add(-b.counted)
	b.read, b.counted = 0, 0
}

// boundBodies refuses a body that would take the process past mostBodies.
func (s *Server) boundBodies(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		r := c.Request()
		b := &bounded{ReadCloser: r.Body, all: &s.bodyBytes}
		r.Body = b
		defer func() {
			b.giveBack()
			r.Body = b.ReadCloser // with its own reader back, net/http answers without waiting for a large body
		}()
		return next(c)
	}
}
