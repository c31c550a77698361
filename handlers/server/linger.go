package server

import (
	"io"
	"net/http"
	"time"

	"github.com/labstack/echo/v4"
)

// The bounds of reading what is left of a refused body. A sender that needs longer than lingerSilence for lingerChunk bytes is
// taken to have stopped.
const (
	lingerFor     = 30 * time.Second
	lingerSilence = 5 * time.Second
	lingerChunk   = 64 << 10
	lingerBytes   = 256 << 20
)

// linger sends a refusal at once, and then reads and discards the rest of the request's body. Many clients write the whole body
// before they read. If the connection were closed on unread bytes, they would get a reset in place of the response.
func linger(next echo.HandlerFunc) echo.HandlerFunc {
	return func(c echo.Context) error {
		r := c.Request()
		body := r.Body
		err := next(c)
		isRefused := c.Response().Status >= http.StatusBadRequest
		if !isRefused || r.ContentLength == 0 || r.ProtoMajor > 1 { // HTTP/2 ends one stream, and keeps the connection
			return err
		}
		conn := http.NewResponseController(c.Response().Writer)
		_ = conn.Flush() // if the client is gone, the first read fails too
		began := time.Now()
		for read := 0; read < lingerBytes && time.Since(began) < lingerFor; read += lingerChunk {
			_ = conn.SetReadDeadline(time.Now().Add(lingerSilence)) // a server without deadlines has none to move
			if _, ended := io.CopyN(io.Discard, body, lingerChunk); ended != nil {
				break
			}
		}
		return err
	}
}
