// Package nosecrets takes the secrets out of settings, for the commands that must not read them: `comanda try` and `comanda dev`.
package nosecrets

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"regexp"

	"comanda/handlers/settings/config"
	"comanda/handlers/settings/target"
)

// The contents of the files.
const (
	Token  = "comanda-try:no-real-token"
	Secret = "whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
)

// Files are the paths of those that stand in for every token and every signing secret.
type Files struct{ Token, Secret string }

// WriteIn writes them into a directory.
func WriteIn(dir string) (Files, error) {
	f := Files{Token: filepath.Join(dir, "token"), Secret: filepath.Join(dir, "secret")}
	return f, errors.Join(os.WriteFile(f.Token, []byte(Token), 0o600), os.WriteFile(f.Secret, []byte(Secret), 0o600))
}

// Replace changes one target's table, and its flags, whose names begin with prefix.
func (f Files) Replace(c *target.Config, flags map[string]config.Setting, prefix string) {
	if c.URLEnv != "" { // the variable may be a secret, and differs between machines
		flags[prefix+"url"] = config.Setting{Value: standInURL(flags[prefix+"lookup-url"])}
		c.URLEnv = ""
	}
	_, hasTokenFile := flags[prefix+"token-file"]
	needsToken := c.Auth != "" || c.TokenURL != ""
	if hasTokenFile || needsToken || c.TokenEnv != "" {
		flags[prefix+"token-file"] = config.Setting{Value: f.Token}
	}
	c.TokenEnv, c.ClientFile = "", ""
	if c.SecretFile != "" || c.SecretEnv != "" {
		c.SecretFile, c.SecretEnv = f.Secret, ""
	}
}

var origin = regexp.MustCompile(`^https?://[^/?]+`)

// standInURL has the host of a lookup-url that names one, since a token goes to one host only.
func standInURL(lookup config.Setting) string {
	return cmp.Or(origin.FindString(lookup.Text()), "https://url-env.invalid")
}
