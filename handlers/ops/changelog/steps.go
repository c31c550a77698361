package changelog

import "slices"

// rules has a rule for each row of the changelog.
func rules() []rule { return slices.Concat(from155f2836(), fromDbf2de4e(), ofPresets()) }

func from155f2836() []rule {
	const before = 111
	return []rule{
		{name: "unread", before: before, needed: listed(func(f *facts) []string { return f.unread })},
		{name: "unseen", before: before, possible: targets(target.isUnseenService)},
		{name: "older-release", before: 101, needed: always},
		{name: "refusal", before: before, possible: targets(target.isRepeated, target.readsBody, not(target.isSigned))},
		{name: "envelope", before: before, possible: effects(asReliedOn, target.isExactlyOnce, target.readsBody)},
		{name: "paid-is-done", before: before, possible: targets(target.isOwnEffect, target.isExactlyOnce, target.readsBody, hasNoAnswer)},
		// On PostgreSQL the runs can be replayed only after the migration.
		{name: "absent-member", before: anySchema, needed: listed((*facts).failingExpressions),
			possible: when(func(f *facts) bool { return f.Schema < before && f.hasWorkflows() })},
		{name: "local-time", before: before, needed: listed((*facts).localTimeKeys).onlyIf((*facts).lacksZone),
			possible: listed((*facts).localTimeKeys)},
		{name: "undo-order-id", before: before, possible: workflows(withStep(hasDefaultUndoPayload))},
		{name: "branched", before: before, possible: when((*facts).hasWorkflows)},
		{name: "limit-of-zero", before: before,
			needed:   when(func(f *facts) bool { return f.refundsByLocalCredit() && f.usage.RefusedWithoutLimit }),
			possible: when((*facts).refundsByLocalCredit)},
		{name: "caught-up", before: before, possible: when((*facts).hasShop)},
		{name: "credit-mode", before: before, possible: when(func(f *facts) bool { return f.usage.HasOrder && f.server.Credit.URL == "" })},
		{name: "takings", before: before, possible: when(func(f *facts) bool { return f.usage.HasTill })},
		{name: "app-db-copy", before: before, possible: when((*facts).hasAppDB)},
		{name: "watermark", before: before, possible: when((*facts).onSQLite)},
		{name: "connections", before: before, possible: when((*facts).onPostgres)},
		{name: "refresh-error", before: before, possible: when((*facts).hasWorkflows)},
		{name: "changed-presets", before: before}, // whoever reads this list has taken it
		{name: "slow-service", before: before, possible: targets(target.isHTTP, not(target.retriesEachMinute), target.isRepeatedInDoubt)},
		{name: "stop-wait", before: before, possible: targets(target.isExactlyOnce, not(target.honoursKeys)).onlyIf((*facts).lacksStopWait)},
		{name: "resend", before: before, possible: targets(target.isOwnEffect, target.isExactlyOnce)},
		{name: "step-requests", before: before, possible: when(func(f *facts) bool { return f.hasWorkflows() && f.usage.PrunesNightly })},
	}
}

func hasNoAnswer(t target) bool { return t.table.Answer == "" }

func fromDbf2de4e() []rule {
	const before = 105
	inGo := when((*facts).hasGoProgram)
	withWorkflows := when((*facts).hasWorkflows)
	withSQLite := when((*facts).onSQLite)
	sendTokens := listed(func(f *facts) []string { return f.usage.SendTokens })
	return []rule{
		{name: "key-ttl", before: before, needed: targets(target.isPlainHTTP, target.isExactlyOnce, target.lacksKeyTTL)},
		{name: "login", before: before, needed: when((*facts).closesLocalhost), possible: when((*facts).mayCloseLocalhost)},
		{name: "rate", before: before, possible: targets(target.isOwnEffect, target.isPlainHTTP, hasPreset(""), lacksRateOrConcurrency)},
		{name: "retry-max", before: before, possible: targets(target.isOwnEffect, target.isPlainHTTP, target.isExactlyOnce, probesRarely)},
		{name: "nested-failure", before: before, possible: targets(target.isExactlyOnce, target.readsBody)},
		{name: "own-state", before: before, possible: effects(asStepOrUndo, target.isExactlyOnce, target.readsBody, lacks("success-words"))},
		{name: "on-202", before: before, possible: effects(asReliedOn, target.isExactlyOnce, target.readsBody, not(target.hasLookup), lacks("on-202"))},
		{name: "signed-effect", before: before, possible: targets(target.isSigned, lacks("accept"))},
		{name: "comparison", before: before, possible: withWorkflows},
		{name: "irreversible", before: before, possible: workflows(withStep(staysDone))},
		{name: "max-runs", before: before, possible: workflows(hasMaxRuns)},
		{name: "keep-done", before: before, possible: withWorkflows},
		{name: "rerun-repeats", before: before, possible: effects(asStep, target.isRepeated)},
		{name: "done-steps", before: before, possible: withWorkflows},
		{name: "forget", before: before, possible: always},
		{name: "replace-key", before: before, possible: withSQLite},
		{name: "encoding", before: before, possible: when((*facts).hasShop)},
		{name: "cash-return", before: before, possible: when(func(f *facts) bool { return f.usage.HasTill })},
		{name: "read-refunds", before: before, possible: targets(target.isGateway, listsRefunds)},
		{name: "search-path", before: before, possible: when((*facts).onPostgres)},
		{name: "verify-ca", before: before, possible: when((*facts).verifiesCAWithoutRoot)},
		{name: "isolation", before: before, possible: inGo.onlyIf((*facts).onPostgres)},
		{name: "memory", before: before, possible: always},

		{name: "chmod", before: before}, // every command refuses such a file, and names the cure
		{name: "tls", before: before, possible: when(func(f *facts) bool { return f.usage.HasUser && f.server.TLS.Cert == "" })},
		{name: "unsigned-sender", before: before, needed: listed((*facts).unsignedSources).onlyIf((*facts).needsLogin),
			possible: when(func(f *facts) bool { return f.usage.HasOrder && f.server.Webhooks.Unsigned() })},
		{name: "unused-tokens", before: before, possible: sendTokens},
		{name: "unsigned-refunds", before: before, needed: when((*facts).hasUnsignedRefunds)},
		{name: "woocommerce-key-ttl", before: before, needed: targets(not(target.isOwnEffect), hasPreset("woocommerce"), target.honoursKeys)},
		{name: "amend", before: before, possible: targets(amendsPreset)},
		{name: "checkout-parameters", before: before, possible: targets(hasPreset("stripe-checkout", "paypal-order"))},
		{name: "client-file", before: before, possible: targets(func(t target) bool { return t.table.TokenAuth == "basic" && t.table.ClientFile != "" })},
		{name: "app-db-disk", before: before, possible: when((*facts).hasAppDB)},
		{name: "app-db-shared", before: before, possible: when((*facts).hasAppDB)},
		{name: "refresh-script", before: before, possible: withWorkflows},
		{name: "restore-script", before: before, possible: withSQLite},

		{name: "go-app-func", before: before, possible: inGo},
		{name: "go-flags", before: before, possible: inGo},
		{name: "go-zone", before: before, possible: listed(func(f *facts) []string { return f.usage.LocalSchedules }).onlyIf((*facts).hasGoProgram)},
		{name: "go-toml-effect", before: before, possible: inGo.onlyIf(func(f *facts) bool { return len(f.file.Targets) > 0 })},
		{name: "go-add", before: before, possible: inGo},
		{name: "go-ticket", before: before, possible: inGo},
		{name: "go-optional-field", before: before, possible: inGo},
		{name: "go-pragma", before: before, possible: inGo.onlyIf((*facts).onSQLite)},
		{name: "go-copied-database", before: before, possible: inGo.onlyIf((*facts).onSQLite)},

		{name: "refresh", before: before, possible: listed(func(f *facts) []string { return f.usage.WorkflowsWithRuns })},
		{name: "moved", before: before, possible: withSQLite},
		{name: "hold-refunds", before: before, needed: sendTokens.onlyIf((*facts).hasGateway),
			possible: when(func(f *facts) bool { return f.hasGateway() && f.server.Webhooks.Unsigned() })},
		{name: "no-gateway", before: before, needed: when((*facts).refundsWouldWait),
			possible: when(func(f *facts) bool { return f.usage.HasOrder && !f.hasGateway() })},
		{name: "secret-path", before: before, possible: targets(target.mayHaveSecretAddress)},
		{name: "account-header", before: before, possible: targets(hasOwnHeaders, target.hasLookup)},
		{name: "graphql", before: before, needed: targets(hasPreset("graphql"))},
		{name: "subscription", before: before, possible: workflows(isChain)},
		{name: "customer-schedule", before: before, possible: workflows(isChain)},
		{name: "payment-callback", before: before, possible: targets(hasPreset("stripe-checkout"))},
		{name: "alerts", before: before, possible: always},
		{name: "try-output", before: before, possible: withWorkflows},
		{name: "bookmarks", before: before, possible: always},
	}
}

func lacksRateOrConcurrency(t target) bool { return !t.has("rate") || !t.has("concurrency") }
func probesRarely(t target) bool           { return !t.honoursKeys() && !t.hasLookup() && !t.retriesEachMinute() }
func amendsPreset(t target) bool           { return t.table.Preset != "" && t.written["amend"] != nil }
func listsRefunds(t target) bool           { return t.table.ListURL != "" || t.table.List != "" }

// hasOwnHeaders leaves out the headers of a preset, which name no account.
func hasOwnHeaders(t target) bool {
	isInherited := t.table.Preset == "" && len(t.table.Headers) > 0
	return t.written["headers"] != nil || isInherited || len(t.table.PayloadHeaders) > 0
}

// ofPresets apply to any schema, since settings may go on naming an earlier version.
func ofPresets() []rule {
	return []rule{
		{name: "woocommerce-source", before: anySchema, needed: presetBelow("source", "woocommerce", 2, "ask", "map")},
		{name: "woocommerce-refund", before: anySchema, needed: presetBelow("refund", "woocommerce", 2, "ask-url", "also-url", "send", "amend", "restocks")},
		{name: "woocommerce-cash", before: anySchema, needed: presetBelow("refund", "woocommerce", 3, "also-url", "lookup-url", "record", "answer", "found")},
		{name: "woocommerce-release", before: anySchema,
			needed: presetBelow("release", "woocommerce", 2, "method", "path", "also-url", "refs", "send", "amend", "restocks", "answer")},
		{name: "shopify-refund", before: anySchema, needed: presetBelow("refund", "shopify", 2, "ask", "send", "amend", "restocks")},
		{name: "paypal-refund", before: anySchema, needed: presetBelow("refund", "paypal", 2, "keyless", "send")},
		{name: "adyen-refund", before: anySchema, needed: presetBelow("refund", "adyen", 2, "paths", "send")},
	}
}
