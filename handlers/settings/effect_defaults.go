package settings

import (
	"errors"
	"maps"
	"slices"
	"time"

	"comanda/handlers/access/signature"
	"comanda/handlers/settings/config"
	"comanda/schema/translate"
)

// checkEffectDefaults reports each wrong value of [effect-defaults] once, with its own line. file may be nil.
func checkEffectDefaults(file *config.File, lease time.Duration) error {
	if file == nil {
		return nil
	}
	var all []error
	for _, key := range slices.Sorted(maps.Keys(file.EffectDefaults)) {
		setting := file.EffectDefaults[key]
		if err := checkDefault(key, setting, lease); err != nil {
			all = append(all, translate.Errorf("line %d: %s", setting.Line, inTable{err, "--" + anyEffect + "-"}))
		}
	}
	return errors.Join(all...)
}

// anyEffect names the effect on which a default is tried.
const anyEffect = "effect-defaults"

func checkDefault(key string, setting config.Setting, lease time.Duration) error {
	switch key {
	case "lookup-url": // it is complete only with an effect's url
		return nil
	case "token-file":
		_, err := ReadSecret(key, setting.Text())
		return err
	case "secret-file":
		_, err := signature.Open(key, setting.Text())
		return err
	}
	var f targetFlags
	if err := f.set(config.Target{Name: anyEffect, Effect: true, Flags: map[string]config.Setting{key: setting}}); err != nil {
		return err
	}
	if _, err := f.config(anyEffect, lease, nil); err != nil {
		return err
	}
	if key == "timeout" {
		return checkLease(lease, key, f.Timeout)
	}
	return nil
}
