package db

import "sync"

// readerPool holds the idle read connections.
//
// A file's pool hands out the one that came back last. So a quiet shop keeps its statements prepared and its pages cached
// on one connection, and not on each in turn. A server's connections take turns, so that none lies unused for long.
type readerPool struct {
	free    chan struct{} // has one element for each idle connection; receive one before take
	inTurns bool

	mu   sync.Mutex
	idle []*conn
}

// take returns an idle connection to a caller that has received from free.
func (p *readerPool) take() *conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.inTurns {
		c := p.idle[0]
		p.idle = p.idle[1:]
		return c
	}
	last := len(p.idle) - 1
	c := p.idle[last]
	p.idle = p.idle[:last]
	return c
}

func (p *readerPool) put(c *conn) {
	p.mu.Lock()
	p.idle = append(p.idle, c)
	p.mu.Unlock()
	p.free <- struct{}{}
}
