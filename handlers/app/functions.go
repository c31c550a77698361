package app

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"comanda/effects"
	"comanda/handlers/acts/contract"
	"comanda/handlers/settings"
)

// CheckFunctions asks the application whether it has a function for each of the targets that are its effects. It asks once
// for each address and secret.
func (e Env) CheckFunctions(ctx context.Context, targets []settings.TargetConfig) (all []contract.FunctionCheck) {
	type list struct {
		names []string
		err   error
	}
	lists := map[[2]string]list{}
	for _, t := range targets {
		if t.FromApp == nil {
			continue
		}
		route := [2]string{t.URL, t.Presents()}
		l, wasAsked := lists[route]
		if !wasAsked {
			l.names, l.err = e.functions(ctx, t)
			lists[route] = l
		}
		check := contract.FunctionCheck{Effect: t.Name, WasListed: l.err == nil}
		if l.err != nil {
			check.Fault = l.err.Error()
		} else if !slices.Contains(l.names, t.Name) {
			check.Fault = fmt.Sprintf("the application has no such function, only %.300q", strings.Join(l.names, ", "))
		}
		all = append(all, check)
	}
	return all
}

func (e Env) functions(ctx context.Context, t settings.TargetConfig) ([]string, error) {
	alone := settings.RemoteConfig{Targets: []settings.TargetConfig{t}}
	if err := alone.CheckAddresses(effects.CheckAddress); err != nil {
		return nil, err
	}
	network := e.network()
	defer network.Close()
	client, err := clientOf(t, network)
	if err != nil {
		return nil, err
	}
	return network.Target(client).Functions(ctx)
}
