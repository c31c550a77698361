package config

import (
	"os"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/access/signature"
	"comanda/schema/translate"
)

var variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// checkURLEnv checks the key url-env, and notes its line. own is the table as written. The variable is not read here,
// since most commands read the file and need no address.
func (d *decoder) checkURLEnv(path, name string, t *Target, own map[string]any) {
	inner, _ := own["url"].(map[string]any)
	if inner["env"] != nil { // a dotted key would pass for url-env, and be ignored
		d.problems.add(d.keyLines.line(at(path, "url")), "%s: %s", name, translate.Errorf(`write url-env = "NAME" to take the address from an environment variable`))
	}
	variable, given := own["url-env"].(string)
	if !given {
		return
	}
	t.urlEnvLine = d.keyLines.line(at(path, "url-env"))
	var why error
	switch {
	case !t.Effect:
		why = translate.Errorf("only an [effect.NAME] has url-env: other targets have variables such as COMANDA_REFUND_URL")
	case !variableName.MatchString(variable):
		t.Config.URLEnv = "" // no message may repeat it, since it may be an address with a secret
		why = translate.Errorf(`url-env must be the name of an environment variable, without $, such as "MAIL_URL"`)
	case own["url"] != nil:
		why = translate.Errorf("url-env and url both give the address: leave one of them out")
	default:
		return
	}
	d.problems.add(t.urlEnvLine, "%s: %s", name, why)
}

// URLFromEnv returns the value of the variable that a table names by url-env. A variable that is unset or blank is an error.
func (f *File) URLFromEnv(t Target) (string, error) {
	address := f.variable(t.Config.URLEnv)
	if address == "" {
		return "", translate.Errorf("target %s, line %d: %s", t.Name, t.urlEnvLine,
			translate.Errorf("url-env names the environment variable %s, which is not set or is empty: set it to the service's address", t.Config.URLEnv))
	}
	return address, nil
}

// variable is the value of an environment variable. One that was made from a file often ends in a newline.
func (f *File) variable(name string) string {
	if f.Getenv == nil {
		return strings.TrimSpace(os.Getenv(name))
	}
	return strings.TrimSpace(f.Getenv(name))
}

// tokenVariableName takes no lower case, so that a token which was written in its place is refused and never printed.
var tokenVariableName = regexp.MustCompile(`^[A-Z_][A-Z0-9_]*$`)

// checkSecretVariable checks a key that names a variable in place of some files, and returns its line.
func (d *decoder) checkSecretVariable(path, name string, table map[string]any, key string, value *string, files ...string) (line int) {
	variable, given := table[key].(string)
	if !given {
		return 0
	}
	line = d.keyLines.line(at(path, key))
	switch {
	case !tokenVariableName.MatchString(variable):
		*value = ""
		d.problems.add(line, `%s: %s must be the name of an environment variable, in capitals and without $, such as "STRIPE_KEY"`, name, key)
	case slices.ContainsFunc(files, func(file string) bool { return isSet(table[file]) }):
		d.problems.add(line, "%s: %s stands in place of %s: give only one of them", name, key, strings.Join(files, " or "))
	}
	return line
}

// SignerFromEnv returns the secrets in the variable that a table names by secret-env, or nil if it names none.
func (f *File) SignerFromEnv(t Target) (*signature.Ring, error) {
	name := t.Config.SecretEnv
	if name == "" {
		return nil, nil
	}
	ring, err := signature.Parse(f.variable(name))
	if err != nil {
		return nil, translate.Errorf("target %s, line %d: %s", t.Name, t.secretEnvLine,
			translate.Errorf("secret-env names the environment variable %s, which has no valid secret: set it to the output of `openssl rand -base64 32`", name))
	}
	return ring, nil
}

// TokenFromEnv returns the token in the variable that a table names by token-env, or "" if it names none.
func (f *File) TokenFromEnv(t Target) (string, error) {
	name := t.Config.TokenEnv
	if name == "" {
		return "", nil
	}
	token := f.variable(name)
	var why error
	switch {
	case token == "":
		why = translate.Errorf("token-env names the environment variable %s, which is not set or is empty: set it to the service's token", name)
	case strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }):
		why = translate.Errorf("the environment variable %s holds more than one token of visible ASCII: set it to the token alone", name)
	default:
		return token, nil
	}
	return "", translate.Errorf("target %s, line %d: %s", t.Name, t.tokenEnvLine, why)
}
