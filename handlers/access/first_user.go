package access

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"comanda/store/login"
	"comanda/store/outbox"
)

// FirstUserPath is the page that makes the first user. It takes the code of FirstUserLink.
const FirstUserPath = "/first-user"

// FirstUserLife is for how long that link works.
const FirstUserLife = 30 * time.Minute

// ErrLinkEnded is returned for a code that is wrong, used or expired. It does not tell which.
var ErrLinkEnded = errors.New("this link does not work")

// firstUserLink lives only in memory, so whoever has its code has read this process's output.
type firstUserLink struct {
	mu    sync.Mutex
	code  string
	until time.Time
}

// FirstUserLink returns the path and query of a new link, or "" if localhost is open or there is a user.
func (g *Gate) FirstUserLink(ctx context.Context) (string, error) {
	var users []login.Account
	err := g.db.View(ctx, func(tx *outbox.Tx) (err error) {
		users, err = login.In(tx).Accounts()
		return err
	})
	if err != nil {
		return "", err
	}
	if len(users) > 0 || !g.LoginRequired() {
		return "", nil
	}
	link := &g.firstUser
	link.mu.Lock()
	defer link.mu.Unlock()
	link.code, link.until = rand.Text(), g.db.Now().Add(FirstUserLife)
	return FirstUserPath + "?code=" + link.code, nil
}

// CheckLink returns ErrLinkEnded unless code is that of the link, the link has not expired, and there is no user.
func (g *Gate) CheckLink(tx *outbox.Tx, code string) error {
	link := &g.firstUser
	link.mu.Lock()
	isLive := link.code != "" && same(code, link.code) && g.db.Now().Before(link.until)
	link.mu.Unlock()
	if !isLive {
		return ErrLinkEnded
	}
	users, err := login.In(tx).Accounts()
	if err != nil {
		return err
	}
	if len(users) > 0 {
		g.EndLink()
		return ErrLinkEnded
	}
	return nil
}

// EndLink keeps the link from working again once the first user has been removed.
func (g *Gate) EndLink() {
	g.firstUser.mu.Lock()
	defer g.firstUser.mu.Unlock()
	g.firstUser.code = ""
}
