package dev

import (
	"context"
	"slices"
	"time"

	"comanda/handlers/acts/contract"
	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/store/wake"
)

// secretVariable names front.appSecret for the settings. No user can write it there, since it is in lower case.
const secretVariable = "comanda_dev_secret"

// moveToAppURL gives an effect of the table [app] the address of --app-url, and this command's secret.
func (f *front) moveToAppURL(t *config.Target) {
	hasAppsAddress := t.FromApp["url"] != nil || t.FromApp["url-env"] != nil
	if f.config.AppURL == "" || !hasAppsAddress {
		return
	}
	t.Flags["url"], t.Config.URLEnv = config.Setting{Value: f.config.AppURL}, ""
	t.Config.SecretFile, t.Config.SecretEnv = "", secretVariable
}

// checkFunctions leaves out the effects whose requests don't reach the application.
func (s *server) checkFunctions(ctx context.Context) []contract.FunctionCheck {
	isElsewhere := func(t settings.TargetConfig) bool { return !isLoopbackHost(hostOfURL(t.URL)) }
	env := s.front.env
	env.Dial = onlyLoopback(s.sandbox.Env(nil).Dial)
	return env.CheckFunctions(ctx, slices.DeleteFunc(slices.Clone(s.settings.Remote.Targets), isElsewhere))
}

// warnOfMissingFunctions asks until the application has listed its functions, since it may start later. It logs each fault once.
func (s *server) warnOfMissingFunctions() {
	const pause = 2 * time.Second
	logged := map[string]bool{}
	for {
		checks := s.checkFunctions(s.life)
		for _, check := range checks {
			isNews := check.Fault != "" && s.life.Err() == nil && (check.WasListed || !logged[check.Fault])
			if isNews {
				s.front.log.Warn("an effect of [app] has no function", "effect", check.Effect, "why", check.Fault)
			}
			logged[check.Fault] = true
		}
		wasListed := slices.ContainsFunc(checks, func(check contract.FunctionCheck) bool { return check.WasListed })
		if len(checks) == 0 || wasListed || wake.Sleep(s.life, pause) != nil {
			return
		}
	}
}
