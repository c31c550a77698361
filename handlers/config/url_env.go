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
	if inner, _ := own["url"].(map[string]any); inner["env"] != nil { // a dotted key would pass for url-env, and be ignored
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
	getenv := f.Getenv
	if getenv == nil {
		getenv = os.Getenv
	}
	address := strings.TrimSpace(getenv(t.Config.URLEnv)) // a value that was made from a file often ends in a newline
	if address == "" {
		return "", translate.Errorf("target %s, line %d: %s", t.Name, t.urlEnvLine,
			translate.Errorf("url-env names the environment variable %s, which is not set or is empty: set it to the service's address", t.Config.URLEnv))
	}
	return address, nil
}
