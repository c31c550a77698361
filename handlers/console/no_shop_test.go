package console

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/tickets"
	"comanda/handlers/shop/uses"
	"comanda/schema/health"
	"comanda/schema/translate"
	"comanda/store/doctor"
	"comanda/store/outbox"
	"comanda/store/shop"
)

var (
	wordsOfAShop = map[string]*regexp.Regexp{
		"en": regexp.MustCompile(`(?i)\b(shops?|orders?|refund\w*|deliver(y|ies)|gateways?|warehouses?|customers?|articles?|payments?|stock|tills?|sales?|cashiers?)\b`),
		"es": regexp.MustCompile(`(?i)(^|\PL)(tiendas?|pedidos?|reembols\pL+|entregas?|pasarelas?|almacén|clientes|artículos?|pagos?|existencias|cajas?|ventas?|cajeros?)($|\PL)`),
	}
	flagOrPlaceholder = regexp.MustCompile(`--shop|{{.*?}}`)
)

// wordOfAShop returns the first word of a text that an outbox without a shop must not meet, or "".
func wordOfAShop(lang, text string) string {
	return wordsOfAShop[lang].FindString(flagOrPlaceholder.ReplaceAllString(text, " "))
}

// troublesOfAShop are the ids of the troubles that need an order, a source of orders or a gateway.
var troublesOfAShop = strings.Fields(`orders_refused taken_back money_questions events_differ lines_unmatched orders_held pin_locked
	read_denied read_no_list read_failed read_late
	list_fails list_gap webhook_silent refunds_unread source_clock no_credit_limits debts_leave_list`)

// troublesRetold are those that any box can get, and whose texts speak of a shop. The pages have other words for them.
var troublesRetold = map[string]health.Code{
	"not_adopted": health.NotAdopted, "on_hold": health.OnHold, "file_restored": health.FileRestored, "file_damaged": health.FileDamaged,
	"disk_too_full": health.DiskTooFull, "no_room_for_orders": health.NoRoomForOrders, "database_unavailable": health.DatabaseUnavailable,
	"backup_open": health.BackupOpen, "database_promoted": health.DatabasePromoted,
}

func newOutbox(t *testing.T, troubles health.List) *testShop {
	return newShop(t, func(o *Options) {
		o.Uses = &uses.Set{Outbox: true}
		o.Troubles = func() health.List { return troubles }
	})
}

// A new trouble either suits every use, or is named in one of the two lists above.
func TestNoTroubleTellsAnOutboxOfShops(t *testing.T) {
	t.Parallel()
	const note = "the file is damaged and takes no orders"
	var retold health.List
	for _, code := range troublesRetold {
		retold = append(retold, health.New(code, "", "Note", note, "Percent", "98"))
	}
	s := newOutbox(t, retold)
	s.console.tickets.Truth.End(tickets.Answers{Doctor: []doctor.Check{
		{Code: "damage", Level: doctor.LevelWrong, Detail: note},
		{Code: "disk_space", Level: doctor.LevelWarning, Detail: health.New(health.DiskTooFull, "", "Percent", "98").String()},
		{Code: "epoch", Level: doctor.LevelWarning, Detail: health.New(health.FileRestored, "").String()},
	}})
	for _, lang := range translate.Languages {
		texts, err := translate.Texts(os.DirFS("../../schema/health"), lang)
		if err != nil {
			t.Fatal(err)
		}
		for id, text := range texts {
			_, isRetold := troublesRetold[id]
			if isRetold || slices.Contains(troublesOfAShop, id) {
				continue
			}
			if word := wordOfAShop(lang, text); word != "" {
				t.Errorf("the trouble %s says %q: %s", id, word, text)
			}
		}
		s.lang = lang
		for _, path := range []string{"/", "/attention", "/truth"} {
			s.get(path).wants(200, "comanda doctor").lacks("no order", "orders are", "refunds", "pedidos", "reembolsos")
		}
	}
}

// The doctor's detail on a held or foreign file speaks of refunds, so the page says the banner of that hold.
func TestAdviceOnTheMachineFollowsTheHold(t *testing.T) {
	t.Parallel()
	s := newOutbox(t, nil)
	for _, lang := range translate.Languages {
		l := s.console.site.Languages()[lang].ForUses(uses.Set{Outbox: true})
		for _, hold := range []string{"held", "foreign", "copy"} {
			advice := tickets.AdviceWithoutShop(l, hold)["machine"]
			if !strings.Contains(advice, " ") || wordOfAShop(lang, advice) != "" {
				t.Errorf("a file that is %s gets the advice %q", hold, advice)
			}
		}
	}
}

// These pages read nothing themselves, and may be the first that a console shows.
func TestFirstPageKnowsThereIsNoShop(t *testing.T) {
	t.Parallel()
	for path, want := range map[string]string{"/refused": "This box is set up already", "/code": "only on an empty box"} {
		s := newShop(t)
		s.update(func(tx *outbox.Tx) error {
			_, _, err := shop.Operator(tx).AddTicket(outbox.NewTicket{AggregateID: "user-7", EffectType: "mail", Payload: "{}", Key: "mail:7"}, "test")
			return err
		})
		refused := s.console.site.Get("/refused", func(*page.Visit) error {
			return page.Refusal{Status: http.StatusConflict, Word: "code.used"}
		})
		e := echo.New()
		gate := access.New(access.Options{DB: s.db, Setup: access.Setup{File: filepath.Join(t.TempDir(), "code")}})
		gate.Mount(e, append(s.console.Routes(gate), refused))

		r := httptest.NewRequest(http.MethodGet, "http://localhost"+path, nil)
		r.RemoteAddr = "127.0.0.1:50000"
		w := httptest.NewRecorder()
		e.ServeHTTP(w, r)
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s (%d) does not say %q:\n%s", path, w.Code, want, w.Body)
		}
	}
}

// bannersOfAShop are said only where there are orders, refunds or a till.
var bannersOfAShop = strings.Fields(`loss.no_till loss.note.cashiers
	hold.token hold.no_limit hold.promised hold.other_decision hold.unsigned hold.same_payment error.sample error.no_order_chosen error.too_many_orders
	error.cashier error.to_till
	restored.steps restored.till restored.say_steps restored.warehouse restored.how.lists restored.how.sales restored.how.payments
	restored.how.shelves restored.step.sales restored.step.payments restored.step.orders
	restored.waiting restored.check restored.button_sends restored.unasked restored.button_left restored.left restored.say_left
	restored.till_repair restored.till_losses restored.held restored.held_how restored.done_undated restored.step.lost_lists
	restored.step.lost_debts restored.step.lost_stock restored.how.lost_lists restored.how.lost_debts restored.how.lost_stock
	restored.say_steps_promoted restored.say_left_promoted
	restore.last_order restore.note.forgotten restore.note.closed`)

// The pages about a lost, held or restored file, about backups and about errors have states that no walk of the links reaches.
func TestNoBannerTellsAnOutboxOfShops(t *testing.T) {
	t.Parallel()
	groups := strings.Fields("hold loss restore restored missing backups recovery_key outbox_trouble error")
	for _, lang := range translate.Languages {
		words := readWords(t, lang)
		for id, text := range words {
			group, _, _ := strings.Cut(id, ".")
			if !slices.Contains(groups, group) || slices.Contains(bannersOfAShop, id) {
				continue
			}
			if variant := words[page.NoShopPrefix+id]; variant != "" {
				text = variant
			}
			if word := wordOfAShop(lang, text); word != "" {
				t.Errorf("%s says %q: %s", id, word, text)
			}
		}
	}
}
