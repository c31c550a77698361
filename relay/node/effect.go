package node

import (
	"time"

	"comanda/effects"
	"comanda/relay/config"
	"comanda/store/outbox"
)

// Effect has the checked settings of one real target, whether they come from comanda.toml or from Go.
type Effect struct {
	// Settings gets its Client, Own and CanLookup from AddEffect, and the fields that choose the relay's fast paths.
	Settings config.Remote
	// Own describes and checks its tickets. It is nil for a target of the shop, whose ticket types are built in.
	Own  config.Effect
	Keep time.Duration // as in outbox.TargetAddress

	// Func is nil for a target that gets requests.
	Func Func
	// RejectionSpendsKey has an operator's retry of a rejected call retire the ticket's key. See RetiredKeys.
	RejectionSpendsKey bool
	// Lookup makes Func transactional, as in config.Remote. It returns what the committed call of a ticket has returned, or an error.
	// If that has the Evidence outbox.NotSent, there is no such call, and the key is fenced.
	Lookup Func

	// Request gets its Name, Timeout, EffectPolicy and Keep from Settings.
	Request     effects.TargetConfig
	UsesFormula bool // jq builds the request
	AsksFirst   bool // building the request may take another one

	Check PayloadCheck
}

// PayloadCheck says what the config.Checker of an effect does.
type PayloadCheck int

// The checks, from the cheapest on.
const (
	ChecksNothing PayloadCheck = iota // it takes any JSON of which the request can be made, so SQL may claim without it
	ChecksQuickly                     // it may run under the write lock
	ChecksByUserCode
)

func newRemote(e Effect, network *effects.Network) config.Remote {
	r := e.Settings
	r.PlainRequests = !e.UsesFormula && e.Check != ChecksByUserCode
	r.RequestsAskNothing = !e.AsksFirst
	if e.Func != nil {
		r.Address = outbox.InCode
		r.Client = caller{name: r.Name, call: e.Func, lookup: e.Lookup, rejectionSpendsKey: e.RejectionSpendsKey}
		r.Transactional = e.Lookup != nil
		if r.PlainRequests {
			r.Template = &outbox.Request{}
		}
		return r
	}

	request := e.Request
	request.Name = r.Name
	request.Timeout = r.Timeout
	request.EffectPolicy = r.EffectPolicy
	// A request that fails on a reused connection may have arrived, so only a target that can be sent it again keeps any.
	if r.KeyTTL != 0 || r.Delivery == outbox.AtLeastOnce {
		request.Keep = r.Concurrency
	}
	client := network.Target(request)
	r.Client = client
	r.Own = outbox.IsOwnEffect(r.Name)
	r.CanLookup = request.LookupURL != ""
	if r.PlainRequests && e.Check == ChecksNothing {
		r.Template = client.Template()
	}
	return r
}
