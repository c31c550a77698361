package page

import (
	"html/template"
	"net/http"

	"comanda/handlers/access"
	"comanda/handlers/manual"
)

// HelpSections maps each view to the section of the manual that explains it. The login has none, since the manual
// needs a login too.
var HelpSections = map[string]string{
	"till":         "sell",
	"till_return":  "sell#take-goods-back",
	"till_drawer":  "sell#the-drawer",
	"till_receive": "sell#receive-a-delivery",
	"cashiers":     "setup#cashiers",

	"customers":     "credit",
	"customer":      "credit",
	"customer_form": "credit",
	"posting":       "credit#payments-and-charges",
	"payment":       "credit#payments-and-charges",
	"correction":    "credit#payments-and-charges",

	"articles":           "articles",
	"article":            "articles",
	"articles_stock":     "articles#keep-the-stock",
	"articles_correct":   "articles#correct-a-typing-error",
	"articles_low":       "articles#what-to-order",
	"articles_percent":   "articles#change-prices",
	"articles_tax":       "articles#change-the-tax-rate",
	"articles_unmatched": "articles#lines-without-an-article",
	"encoding":           "articles#import-your-list",
	"articles_import":    "articles#import-your-list",

	"backups":       "backup#make-a-backup",
	"restore":       "backup#restore",
	"differences":   "backup#restore",
	"interim":       "backup#after-beginning-anew",
	"disk":          "backup#a-disk-that-takes-no-write",
	"repairing":     "backup#a-lost-file",
	"unusable":      "backup#a-lost-file",
	"offsite":       "offsite#set-it-up",
	"bucket":        "offsite#restore-from-the-bucket",
	"recovery_key":  "backup#make-a-backup",
	"centre":        "centre",
	"box_orders":    "centre",
	"counter":       "console",
	"demo":          "lesson",
	"demo_checkout": "workflows",
	"break":         "console#break-it",
	"graph":         "console#technical-pages",
	"truth":         "console#technical-pages",
	"technical":     "console#technical-pages",
	"rail":          "file#states-of-a-ticket",
	"found":         "file#states-of-a-ticket",
	"ticket":        "services#responses-and-outcomes",
	"confirm":       "console#before-and-after-an-act",
	"settle":        "attention",
	"attention":     "attention",
	"orders":        "console#search",
	"day":           "reports#the-day",

	"reports":          "reports",
	"reports_articles": "reports#what-sells",
	"reports_cashiers": "reports#what-the-cashiers-did",
	"reports_losses":   "reports#losses-and-the-value-of-the-stock",
	"reports_stock":    "reports#losses-and-the-value-of-the-stock",
	"reports_debts":    "reports#who-owes",

	"runs":          "workflows#read-a-run",
	"runs_restored": "failover#runs",
	"run":           "workflows#when-a-run-needs-attention",
	"run_step":      "workflows#read-a-run",
	"run_cancel":    "workflows#failure-and-compensation",
	"run_refresh":   "change",
	"run_supply":    "workflows#results",
	"runs_rerun":    "monitoring#rerun-a-run",
	"trends":        "monitoring",
	"trend":         "monitoring#read-the-charts",
	"run_signal":    "signals#send-a-signal",

	"order":         "returns",
	"receipt":       "orders#the-audit-trail",
	"money":         "returns#when-you-refund-by-hand",
	"refund":        "returns",
	"relay":         "gateway",
	"pause":         "console#technical-pages",
	"sessions":      "setup#users-and-tokens",
	"network":       "setup#open-it-to-the-network",
	"code":          "setup#install-comanda",
	"token":         "setup#users-and-tokens",
	"settings":      "setup",
	"welcome":       "setup",
	"owner":         "setup",
	"first_user":    "setup#users-and-tokens",
	"step":          "setup",
	"keeper":        "setup",
	"setting":       "setup#sources-targets-and-alerts",
	"letterhead":    "setup#the-receipt-for-a-customer",
	"slip":          "setup#the-receipt-for-a-customer",
	"paper":         "setup#the-receipt-for-a-customer",
	"account_paper": "setup#the-receipt-for-a-customer",
	"printers":      "printer",
	"error":         "operate",
	"import":        "credit#import-credit-limits",
	"reconcile":     "reports#reconcile-a-statement",
	"sources":       "connect",
	"deliveries":    "attention#when-a-message-was-set-aside",
	"delivery":      "attention#when-a-message-was-set-aside",
	"waiting":       "attention#orders-that-need-attention",
	"choose":        "attention#orders-that-need-attention",
}

// OutboxHelpSections take the place of those of helpSections in an outbox without a shop.
var OutboxHelpSections = map[string]string{
	"counter":   "effects",
	"rail":      "effects#find-retry-and-discard-tickets",
	"found":     "effects#find-retry-and-discard-tickets",
	"attention": "effects#find-retry-and-discard-tickets",
	"settle":    "effects#find-retry-and-discard-tickets",
	"order":     "effects#find-retry-and-discard-tickets",
	"ticket":    "effects#responses",
	"relay":     "effects#responses",
}

// counterManual explains the first page of a counter. The console's own topic is mostly about web orders.
const counterManual = "reports#sales-and-profit"

// Help returns the address of the view's section of the manual, or "".
func (s Sheet) Help() string {
	if s.You.IsCashier() {
		return manual.Address(tillManual, s.Lang)
	}
	if section, has := OutboxHelpSections[s.Page]; has && s.Uses.NoShop() {
		return manual.Address(section, s.Lang)
	}
	if s.Page == "counter" && s.Uses.Counter && !s.Uses.WebShop {
		return manual.Address(counterManual, s.Lang)
	}
	if section, has := HelpSections[s.Page]; has {
		return manual.Address(section, s.Lang)
	}
	return ""
}

// manualSheet is a page of the manual, or the table of contents.
type manualSheet struct {
	Groups []manual.Group
	Lang   string // of Text
	Text   template.HTML
	Notice string // in the reader's language, if Text is in another

	LinksToContents bool // false for a cashier, who may read only one page
}

// manualPages is GET /manual.
func (c *Site) manualPages(v *Visit) error {
	return v.Show(http.StatusOK, "manual", Sheet{Body: manualSheet{Groups: manual.Contents(v.Lang.Code)}})
}

// manualPage is GET /manual/connect. The files that pages offer lie beside them.
func (c *Site) manualPage(v *Visit) error {
	name := v.Param("id")
	text, isFile := manual.File(name)
	if isFile {
		return v.Blob(http.StatusOK, mimeOf(name), text)
	}
	return v.showManual(name)
}

func (v *Visit) showManual(topic string) error {
	p, found := manual.Find(topic, v.Lang.Code)
	if !found {
		return Refusal{http.StatusNotFound, "error.not_found", ""}
	}
	text, err := p.HTML()
	if err != nil {
		return err
	}
	view := manualSheet{Lang: p.Lang, Text: text, LinksToContents: !access.VisitorOf(v.Context).IsCashier()}
	if v.Lang.Code == "es" && p.Lang != "es" {
		view.Notice = manual.OnlyInEnglish
	}
	return v.Show(http.StatusOK, "manual", Sheet{Title: p.Title, Body: view})
}
