package config

import (
	"os"
	"regexp"
	"strings"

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

// checkTokenEnv checks the key token-env, and notes its line.
func (d *decoder) checkTokenEnv(path, name string, t *Target, table map[string]any) {
	variable, given := table["token-env"].(string)
	if !given {
		return
	}
	t.tokenEnvLine = d.keyLines.line(at(path, "token-env"))
	switch {
	case !tokenVariableName.MatchString(variable):
		t.Config.TokenEnv = ""
		d.problems.add(t.tokenEnvLine,
			`%s: token-env must be the name of an environment variable, in capitals and without $, such as "STRIPE_KEY"`, name)
	case isSet(table["token-file"]), isSet(table["client-file"]):
		d.problems.add(t.tokenEnvLine, "%s: token-env stands in place of token-file or client-file: give only one of them", name)
	}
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
