package settings

import (
	"context"
	"slices"

	"github.com/alecthomas/kong"

	"comanda/schema/effect"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
)

// LoginFlag is --require-login, which has three states: true, false and not given.
type LoginFlag struct {
	RequireLogin bool `group:"Operators" help:"Require a login or a token from this machine too. Without this flag it is required once comanda holds a secret, a user or a token. --require-login=false keeps this machine open, and so every visitor of a proxy that adds no header."`

	isGiven bool
}

// AfterApply is called by kong when the flags have their values.
func (f *LoginFlag) AfterApply(parsed *kong.Context) error {
	f.isGiven = slices.ContainsFunc(parsed.Path, func(p *kong.Path) bool { return p.Flag != nil && p.Flag.Name == "require-login" })
	return nil
}

// LocalLogin is the settings' side of the rule for the login at localhost.
func (c ServeConfig) LocalLogin() login.LocalLoginSettings {
	hasSource := len(c.Sources)+len(c.TicketSources)+len(c.Webhooks.Senders) > 0
	hasCredential := c.Credit.Token != "" || c.Classify.TokenFile != "" || c.Offsite.SecretFile != ""
	return login.LocalLoginSettings{Required: c.RequireLogin, Optional: c.LoginOptional, HasSecret: hasSource || hasCredential || c.Remote.HasSecret()}
}

// HasSecret reports whether refunds are real, or a target has a credential, a signing secret or a secret address.
func (c RemoteConfig) HasSecret() bool {
	return len(Gateways(c.Targets)) > 0 || slices.ContainsFunc(c.Targets, func(t TargetConfig) bool {
		hasCredential := t.Token != "" || t.Credential != "" || t.Signer != nil
		return hasCredential || t.Table().URLEnv != "" || effect.MayHoldSecret(t.Table().Headers, t.URL, t.LookupURL)
	})
}

// WhyLogin is login.LocalLogin.Describe for these settings. It opens no connection to PostgreSQL.
func (c ServeConfig) WhyLogin(ctx context.Context, disk db.Options) string {
	if db.IsURL(c.DB) && !c.RequireLogin {
		return "whether this machine needs one depends on the database too, and `comanda doctor` tells"
	}
	var local login.LocalLogin
	Peek(ctx, c.DB, disk, func(tx *outbox.Tx) (err error) {
		local, err = login.In(tx).LocalLogin()
		return err
	})
	local.HadSecret = local.HadSecret || c.AdminPasswordFile != ""
	return local.Describe(c.LocalLogin())
}
