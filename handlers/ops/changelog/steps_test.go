package changelog

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/settings"
	"comanda/store/diff"
	"comanda/store/lab/storetest"
)

// The schemas of two releases, and the first one after them.
const (
	ofDbf2de4e = 104
	of155f2836 = 110
	upgraded   = 111
)

// scene is an installation. Its database has today's tables, which are read as far as its schema had them.
type scene struct {
	schema    int
	settings  string
	variables []string
	sql       string
	failures  []diff.Failure
}

// verdicts says of each step that is listed whether it is "needed" or "possible", and for which subjects.
func (sc scene) verdicts(t *testing.T) map[string]string {
	t.Helper()
	database, dir := storetest.Path(t), t.TempDir()
	if sc.sql != "" {
		storetest.Exec(t, database, sc.sql)
	}
	for name, text := range map[string]string{"comanda.toml": sc.settings, "token": "made:up", "secret": "whsec_" + strings.Repeat("A", 32)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	line := &settings.CommandLine{
		Args: []string{"serve", "--config", filepath.Join(dir, "comanda.toml")}, Environ: sc.variables, TargetNames: settings.StandardTargets(),
	}

	verdicts := map[string]string{}
	for _, step := range Steps(t.Context(), Installation{Database: database, Schema: sc.schema, Line: line, Failures: sc.failures}) {
		verdict := map[bool]string{true: "needed", false: "possible"}[step.IsNeeded]
		verdicts[step.Name] = strings.TrimSpace(verdict + " " + strings.Join(step.Subjects, ", "))
	}
	return verdicts
}

func effectTable(name string, lines ...string) string {
	return "[effect." + name + "]\nurl = 'https://services.example/" + name + "'\n" + strings.Join(lines, "\n") + "\n"
}

func realTarget(name, address string) string {
	return `INSERT INTO targets (name, mode, url) VALUES ('` + name + `', 'real', '` + address + `');`
}

func token(role string) string {
	return `INSERT INTO tokens (name, role, secret, created_at) VALUES ('shop', '` + role + `', ` + storetest.Blob(strings.Repeat("s", 32)) + `, 1);`
}

func refusedOrder(id string) string {
	return `INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at, credit_source)
		VALUES ('` + id + `', 'E-1', 'ANA', '10.00', 'MXN', '', '', 0, 'refund', 1, 'book');`
}

const (
	gateway     = "[refund]\nurl = 'https://gateway.example/refunds'\n"
	atLeastOnce = "delivery = 'at-least-once'"
	wooSource   = "[[source]]\nname = 'web'\npreset = 'woocommerce'\nsecret-file = 'token'\n"
	checkout    = `[workflow.checkout]
step = [
  { name = 'reserve', effect = 'reserve', undo = 'free' },
  { name = 'charge', after = ['reserve'], effect = 'charge', fail-when = '.result.declined? // false' },
  { name = 'ship', after = ['charge'], effect = 'ship', pivot = true },
]
`
)

func wooGateway(preset string, lines ...string) string {
	return "[refund]\npreset = '" + preset + "'\nurl = 'https://shop.example'\ntoken-file = 'token'\n" + strings.Join(lines, "\n") + "\n"
}

func TestWhichStepsApply(t *testing.T) {
	steps := effectTable("reserve") + effectTable("free") + effectTable("charge") + effectTable("ship") + checkout
	type want = map[string]string // "" for a step that is not listed
	for name, c := range map[string]struct {
		scene
		want want
	}{
		"key-ttl is for each service that had the default": {
			scene{schema: ofDbf2de4e, settings: gateway + effectTable("plain") + effectTable("rest", "preset = 'rest'") +
				effectTable("stated", "key-ttl = '0s'") + effectTable("mail", atLeastOnce) + effectTable("read", "method = 'GET'") +
				effectTable("flow", "preset = 'n8n'") + effectTable("strict", "remembers-refusals = true")},
			want{"key-ttl": "needed refund, plain, rest", "unread": ""},
		},
		"key-ttl may come from the defaults or a variable": {
			scene{schema: ofDbf2de4e, settings: gateway + "[effect-defaults]\nkey-ttl = '24h'\n" + effectTable("plain"), variables: []string{"COMANDA_REFUND_KEY_TTL=24h"}},
			want{"key-ttl": "", "unread": ""},
		},
		"a target may come from a variable": {
			scene{schema: ofDbf2de4e, variables: []string{"COMANDA_INVENTORY_URL=https://stock.example/take"}},
			want{"key-ttl": "needed inventory", "unseen": "", "no-gateway": "needed"},
		},
		"a target of the server's flags or of Go is known to the database": {
			scene{schema: ofDbf2de4e, sql: realTarget("refund", "https://gateway.example") + realTarget("charge", "https://bank.example") +
				realTarget("mail", "https://mail.example") + realTarget("resize", "a Go function") + realTarget("flow", "a workflow") +
				`UPDATE targets SET delivery = 'at-least-once' WHERE name = 'mail'`},
			want{"key-ttl": "needed refund, charge", "unseen": "possible refund, charge, mail", "login": "needed", "go-add": "possible", "refusal": "possible mail"},
		},
		"an effect counts although this shell lacks its variables": {
			scene{schema: ofDbf2de4e, settings: "[effect.hook]\nurl-env = 'HOOK_URL'\n"},
			want{"key-ttl": "needed hook", "login": "needed", "secret-path": "possible hook", "unread": ""},
		},
		"and so does one whose token can't be read": {
			scene{schema: ofDbf2de4e, settings: effectTable("charge", "token-file = 'missing'")},
			want{"key-ttl": "needed charge", "login": "needed"},
		},

		"a token closes localhost":            {scene{schema: ofDbf2de4e, sql: token("view")}, want{"login": "needed"}},
		"also in a release before the choice": {scene{schema: 47, sql: token("view")}, want{"login": "needed", "older-release": "needed"}},
		"a source closes localhost":           {scene{schema: ofDbf2de4e, settings: wooSource}, want{"login": "needed", "no-gateway": "needed", "older-release": ""}},
		"a server's flag may close localhost": {scene{schema: ofDbf2de4e, settings: effectTable("plain")}, want{"login": "possible"}},
		"a cashier had closed it before":      {scene{schema: ofDbf2de4e, sql: token("cashier")}, want{"login": ""}},
		"so had require-login":                {scene{schema: ofDbf2de4e, settings: "require-login = true\n" + gateway}, want{"login": ""}},
		"the owner keeps it open":             {scene{schema: ofDbf2de4e, settings: "require-login = false\n" + gateway}, want{"login": ""}},

		"a send token holds real refunds": {
			scene{schema: ofDbf2de4e, settings: gateway, sql: token("send")},
			want{"hold-refunds": "needed shop", "unused-tokens": "possible shop", "no-gateway": ""},
		},
		"a key that is refused now": {
			scene{schema: ofDbf2de4e, settings: "[webhook]\nunsigned-refunds = true\n"}, want{"unsigned-refunds": "needed"},
		},
		"WooCommerce with a key-ttl": {
			scene{schema: ofDbf2de4e, settings: wooGateway("woocommerce"), variables: []string{"COMANDA_REFUND_KEY_TTL=24h"}},
			want{"woocommerce-key-ttl": "needed refund"},
		},
		"the responses to steps": {
			scene{schema: ofDbf2de4e, settings: steps + effectTable("unused")},
			want{"own-state": "possible reserve, free, charge, ship", "on-202": "possible reserve", "irreversible": "possible checkout", "max-runs": ""},
		},

		"a preset's plain name meant its first version": {
			scene{schema: ofDbf2de4e, settings: "\ufeff" + wooSource + wooGateway("woocommerce")},
			want{"woocommerce-source": "needed [source] web", "woocommerce-refund": "needed [refund]", "woocommerce-cash": "needed [refund]",
				"woocommerce-release": "", "woocommerce-key-ttl": "", "key-ttl": "", "amend": ""},
		},
		"but no longer in 155f2836": {
			scene{schema: of155f2836, settings: wooGateway("woocommerce")}, want{"woocommerce-refund": "", "woocommerce-cash": ""},
		},
		"a version is named until it is taken out": {
			scene{schema: upgraded, settings: wooGateway("woocommerce@2")}, want{"woocommerce-refund": "", "woocommerce-cash": "needed [refund]"},
		},
		"the newest version has not changed": {scene{schema: ofDbf2de4e, settings: wooGateway("woocommerce@3")}, want{"woocommerce-cash": ""}},
		"a table's own keys were written for its version": {
			scene{schema: ofDbf2de4e, settings: "[[refund]]\npreset = 'stripe'\ntoken-file = 'token'\n" +
				"[[refund]]\npreset = 'shopify@1'\nurl = 'https://shop.example'\ntoken-file = 'token'\namend = '.'\n"},
			want{"shopify-refund": "needed [refund] with your own amend", "amend": "possible refund.shopify"},
		},

		"155f2836 has taken the earlier steps": {
			scene{schema: of155f2836, settings: gateway + steps, sql: token("send")},
			want{"key-ttl": "", "login": "", "hold-refunds": "", "envelope": "possible reserve", "absent-member": "possible", "step-requests": "possible",
				"undo-order-id": "possible checkout", "local-time": ""},
		},
		"local time in the settings, and in a Go program's workflow": {
			scene{schema: of155f2836, settings: effectTable("report", `send = '{day: (now | strflocaltime("%F"))}'`) + effectTable("other", `send = '{note: "localtime"}'`),
				sql: `INSERT INTO workflow_definitions (digest, definition, has_undo) VALUES ('d', '{"name":"nightly","steps":[{"name":"a","when":"now | localtime"}]}', 0);
					INSERT INTO workflows (name, digest) VALUES ('nightly', 'd')`},
			want{"local-time": "needed effect.report.send, workflow.nightly", "undo-order-id": ""},
		},
		"a zone may be another than the machine's": {
			scene{schema: of155f2836, settings: "zone = 'UTC'\n" + effectTable("report", `send = '{at: (now | localtime)}'`)},
			want{"local-time": "possible effect.report.send"},
		},
		"a refusal is read unless the effect takes any response": {
			scene{schema: of155f2836, settings: effectTable("mail", atLeastOnce) + effectTable("any", atLeastOnce, "accept = 'any'") +
				effectTable("signed", atLeastOnce, "secret-file = 'secret'") + effectTable("read", "method = 'GET'") + effectTable("charge")},
			want{"refusal": "possible mail", "resend": "possible charge", "absent-member": "", "step-requests": "", "unread": ""},
		},
		"a shutdown waits for a request that can't be repeated": {
			scene{schema: of155f2836, settings: effectTable("once") + effectTable("keyed", "key-ttl = '24h'") + effectTable("eager", "key-ttl = '24h'", "retry-max = '1m'")},
			want{"stop-wait": "possible once", "slow-service": "possible keyed"},
		},
		"unless stop-wait is given": {scene{schema: of155f2836, settings: "stop-wait = '8s'\n" + effectTable("once")}, want{"stop-wait": ""}},
		"an order was refused for want of a limit": {
			scene{schema: of155f2836, settings: gateway, sql: refusedOrder("ORD-1")}, want{"limit-of-zero": "needed", "caught-up": "possible", "credit-mode": "possible"},
		},
		"its customer has a limit by now": {
			scene{schema: of155f2836, settings: gateway, sql: refusedOrder("ORD-1") + `INSERT INTO credit_limits VALUES ('ANA', 'MXN', '0', 1)`},
			want{"limit-of-zero": "possible"},
		},
		"it came from a source":   {scene{schema: of155f2836, settings: gateway, sql: refusedOrder("web/1")}, want{"limit-of-zero": "possible"}},
		"its refund is simulated": {scene{schema: of155f2836, sql: refusedOrder("ORD-1")}, want{"limit-of-zero": ""}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := c.verdicts(t)
			for step, want := range c.want {
				if !slices.ContainsFunc(rules(), func(r rule) bool { return r.name == step }) {
					t.Errorf("there is no step %s", step)
				}
				if got[step] != want {
					t.Errorf("%s is %q, want %q", step, got[step], want)
				}
			}
		})
	}
}

func TestUpgradedInstallationNeedsNoStep(t *testing.T) {
	sc := scene{schema: upgraded, settings: gateway + wooSource + effectTable("charge"), sql: token("send") + refusedOrder("ORD-1")}
	if got := sc.verdicts(t); len(got) > 0 {
		t.Errorf("it lists %v", got)
	}
}

// On PostgreSQL, the runs are replayed only after the migration.
func TestFailingExpressionIsNamedAfterTheMigrationToo(t *testing.T) {
	failure := diff.Failure{Workflow: "checkout", Finding: diff.Finding{Subject: diff.Subject{Kind: diff.Error, Step: "charge"}, Runs: 2}}
	got := scene{schema: upgraded, failures: []diff.Failure{failure}}.verdicts(t)["absent-member"]
	if !strings.HasPrefix(got, "needed checkout: charge: ERROR in 2 runs") {
		t.Errorf("absent-member is %q", got)
	}
}

func TestWhatCannotBeReadIsAStep(t *testing.T) {
	for want, sc := range map[string]scene{
		"this is no TOML": {schema: of155f2836, settings: "[refund"},
		"which features":  {schema: of155f2836, sql: `ALTER TABLE retention RENAME COLUMN nightly TO lost`},
		"token-file":      {schema: of155f2836, settings: effectTable("charge", "token-file = 'missing'")},
	} {
		if got := sc.verdicts(t)["unread"]; !strings.HasPrefix(got, "needed") || !strings.Contains(got, want) {
			t.Errorf("unread is %q, want %q in it", got, want)
		}
	}
}
