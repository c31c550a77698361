package access

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"time"

	"comanda/handlers/access/secret"
	"comanda/schema/health"
	"comanda/store"
	"comanda/store/login"
	"comanda/store/outbox"
)

// Admin is the account that is meant where none is named, and whose password may stand in a file.
const Admin = "admin"

// PasswordFile holds the password of the account Admin. Its text is given to that account when it is put to use and
// whenever it changes.
type PasswordFile struct {
	file     *secret.File
	flag     string
	password string
	db       *store.DB // nil until it is put to use
}

// PasswordIn is the password in a file's text, without its line end.
func PasswordIn(text []byte) string {
	return strings.TrimSuffix(strings.TrimSuffix(string(text), "\n"), "\r")
}

// OpenPasswordFile reads and checks the file; flag names the setting in messages.
func OpenPasswordFile(flag, path string) (p *PasswordFile, err error) {
	p = &PasswordFile{flag: flag}
	p.file, err = secret.Open(flag, path, p.take)
	return p, err
}

func (p *PasswordFile) take(text []byte) error {
	password := PasswordIn(text)
	if fault := CheckPassword(password); fault != "" {
		return errors.New("the password in it " + fault)
	}
	p.password = password
	if p.db == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	return p.set(ctx)
}

// Prepare puts the file to use. It does the slow hashing, and returns the write that gives the account the file's password,
// for a transaction of the caller's.
func (p *PasswordFile) Prepare(ctx context.Context, db *store.DB) (write func(*outbox.Tx) error, err error) {
	p.db = db
	if write, err = p.change(ctx); err == nil && write == nil {
		write = func(*outbox.Tx) error { return nil }
	}
	return write, err
}

// Problems says why the file's content is not in force. It is empty if it is.
func (p *PasswordFile) Problems() health.List { return p.file.Problems() }

// Watch does so whenever the file changes, until ctx ends.
func (p *PasswordFile) Watch(ctx context.Context, log *slog.Logger) { p.file.Watch(ctx, log) }

func (p *PasswordFile) set(ctx context.Context) error {
	write, err := p.change(ctx)
	if write == nil {
		return err
	}
	return p.db.Update(ctx, write)
}

// change is nil for an account that has this password already: its sessions go on.
func (p *PasswordFile) change(ctx context.Context) (write func(*outbox.Tx) error, err error) {
	var account login.Account
	err = p.db.View(ctx, func(tx *outbox.Tx) (err error) {
		account, _, err = login.In(tx).Account(Admin)
		return err
	})
	if err != nil {
		return nil, err
	}
	if same, err := verifyPassword(account.Password, p.password); err == nil && same && account.Role == login.RoleOperate {
		return nil, nil
	}
	kept := HashPassword(p.password)
	return func(tx *outbox.Tx) error {
		return login.In(tx).SetAccount(Admin, login.RoleOperate, kept, p.flag)
	}, nil
}
