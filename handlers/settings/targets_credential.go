package settings

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"comanda/handlers/access/signature"
)

// Presents stands for everything beside its URL by which a target may let a request in or not: the token or the client,
// the signing secrets that are in force now, the fixed headers and the other addresses. A pause ends when it changes.
// It holds secrets.
func (t TargetConfig) Presents() string {
	all := t.Credential
	if t.Signer != nil {
		mark := http.Header{}
		t.Signer.Sign(mark, "", time.Time{}, nil)
		all += mark.Get(signature.HeaderSignature)
	}
	add := func(name, value string) {
		if value != "" {
			all += fmt.Sprintf("\n%s=%q", name, value)
		}
	}
	add("lookup-url", t.LookupURL)
	if t.Dialect == nil {
		return all
	}
	c, at := t.Dialect.Config, t.Dialect.At
	add("method", c.Method)
	add("auth", c.Auth)
	add("token-auth", c.TokenAuth)
	add("scope", c.Scope)
	add("token-url", at.Token)
	add("ask-url", at.Ask)
	add("also-url", at.Also)
	add("follow-url", at.Follow)
	add("list-url", at.List)
	add("api-version", c.APIVersion)
	if len(c.Headers) > 0 {
		add("headers", fmt.Sprintf("%q %q", c.Headers, c.With)) // a header may have placeholders; fmt sorts maps
	}
	return all
}

// Reread is the target with its token-file or client-file as that stands now, checked as at a start.
func (t TargetConfig) Reread() (TargetConfig, error) {
	token, err := ReadSecret("token-file", t.TokenFile)
	if err != nil {
		return t, err
	}
	t.Token, t.Credential = token, token
	if t.Dialect == nil {
		return t, nil
	}
	err = t.readCredential()
	return t, err
}

// secretsIn is a client-file without its comments and blanks, a change of which makes no other credential.
func secretsIn(text string) (secrets string) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			secrets += line + "\n"
		}
	}
	return secrets
}
