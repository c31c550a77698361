package console

import (
	"strings"
	"testing"

	"comanda/handlers/console/internal/home"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/ops/whole"
	"comanda/schema/health"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestHomeNamesTheVendor(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, webShop, "")
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).PutSource(shop.Source{Name: "web", SeenAt: tx.Now()})
	})
	s.decide("ORD-1")
	s.get("/").wants(200, "WooCommerce: web")
}

func TestAManagedFormBeginsWithASentence(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine, "")
	s.get(editRefund+"&preset=stripe").wants(200, "Refunds a payment at Stripe.").lacks(s.path)
	s.get("/settings").wants(200, s.path)
}

func TestOnlyACounterIsAskedForItsPaper(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine, "")
	s.get("/welcome/account?way="+settings.AtCounter).wants(200, "Usual paper")
	s.get("/welcome/account?way="+settings.Online).wants(200).lacks("Usual paper", "CFDI")
}

func TestTheTargetsAnswerComesFirst(t *testing.T) {
	t.Parallel()
	l := newShop(t).console.site.Languages()["en"]
	said := string(l.Why(outbox.NewReason("stored", outbox.CauseUnknown, "kind", "not_said", "answer", "No funds")))
	if !strings.HasPrefix(said, `it was answered with <q lang="">No funds</q>`) {
		t.Error(said)
	}
	if got := l.Argument("answer", "nothing was sent: amend refused it: none is out", ""); got != page.Quote("nothing was sent: none is out") {
		t.Error(got)
	}
}

func TestSlipCallsARefundOfEverythingNoPart(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.sell("A")
	s.promise("A", "R-1", s.statement("A").Amount.String())
	s.get(page.SlipPath("A")).wants(200, "<dt>Refund</dt>").lacks("Part refund")
	s.sell("B")
	s.promise("B", "R-2", "300")
	s.get(page.SlipPath("B")).wants(200, "Part refund")
}

func TestHomeIsNotReadyBeforeTheWebShopIsConnected(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine, "")
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).BeginSetUp(settings.Online, "MXN", "test") })
	s.get("/?try").wants(200, "Your web shop is not connected yet").lacks("Ready for the first order")
}

func TestMissingCreditLimitsLeadToTheCustomers(t *testing.T) {
	t.Parallel()
	troubles := health.List{health.New(health.NoCreditLimits, ""), health.New(health.BackupFailed, "", "Error", "no `<b>` in `comanda <i>`")}
	s := newShop(t, func(o *Options) { o.Troubles = func() health.List { return troubles } })
	for _, s.lang = range []string{"en", "es"} {
		for _, path := range []string{"/?try", "/attention"} {
			p := s.get(path).wants(200, "<code>comanda credit set</code>", `class="more" href="/customers"`).
				lacks("Orders are being taken", "Se están recibiendo pedidos")
			if !strings.Contains(p.body, "no `&lt;b&gt;` in <code>comanda &lt;i&gt;</code>") {
				t.Errorf("%s does not keep another's words as text:\n%s", path, p.body)
			}
		}
	}
}

func TestAWarningStandsAboveTheReminderOfBackups(t *testing.T) {
	t.Parallel()
	v := &page.Visit{Lang: newShop(t).console.site.Languages()["en"]}
	all := home.LaterSentences(v, &home.CounterSheet{Backup: &whole.Newest{}}, health.List{health.New(health.NoCreditLimits, "")})
	if len(all) != 2 || all[1].Link != page.BackupsPath {
		t.Error(all)
	}
}

func TestAnOutageNamesTheGatewayAndWhatWaits(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.connect("refund")
	s.decide("A")
	s.get("/").wants(200, `state-up">connected<`)
	s.update(func(tx *outbox.Tx) error { return tx.Offline("refund", true) })
	s.lang = "es"
	s.get("/attention").wants(200, "<h2>Pasarela para reembolsos</h2>", "Los reembolsos esperan").lacks(">reembolso<")
}

func TestSettingsShowNoBareNames(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, webShop+"credit = false\n[refund]\nurl = \"https://pay.example/refunds\"\n", "")
	s.lang = "es"
	s.get("/settings").wants(200, "<h3>Origen <code>web</code>", "Probar la conexión Pasarela para reembolsos", "Cambiar Origen web")
}
