package store

import (
	"context"

	"comanda/store/internal/login"
)

// The types of package login. They are documented there.
type (
	Account            = login.Account
	Approval           = login.Approval
	Limits             = login.Limits
	LocalLogin         = login.LocalLogin
	LocalLoginSettings = login.LocalLoginSettings
	LoginCause         = login.LoginCause
	LoginDebt          = login.LoginDebt
	NewSession         = login.NewSession
	PINTry             = login.PINTry
	Seller             = login.Seller
	Session            = login.Session
	Token              = login.Token
)

// The constants of package login. They are documented there.
const (
	LocalLoginOptional = login.LocalLoginOptional
	LocalLoginRequired = login.LocalLoginRequired
	RoleLimited        = login.RoleLimited
	RoleView           = login.RoleView
	RoleOperate        = login.RoleOperate
	RoleCashier        = login.RoleCashier
	RoleMetrics        = login.RoleMetrics
	RoleSend           = login.RoleSend
	SessionIdle        = login.SessionIdle
	SessionLife        = login.SessionLife
)

// ErrNoOwner is returned by a change that would leave a cashier without an owner. See [login.ErrNoOwner].
var ErrNoOwner = login.ErrNoOwner

// HasAccounts reports whether the file at path, if there is one, has an account. See [login.HasAccounts].
func HasAccounts(ctx context.Context, path string) (has bool, err error) {
	return login.HasAccounts(ctx, path)
}

// HasLostOwner is [login.HasLostOwner].
func HasLostOwner(ctx context.Context, path string) (bool, error) {
	return login.HasLostOwner(ctx, path)
}

// HasRemovedOwner is [login.HasRemovedOwner].
func HasRemovedOwner(ctx context.Context, path string) (bool, error) {
	return login.HasRemovedOwner(ctx, path)
}
