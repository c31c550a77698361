package console

import (
	"html/template"
	"net/http"

	"comanda/handlers/manual"
)

// helpSections maps each view to the section of the manual that explains it. The login has none, since the manual
// needs a login too.
var helpSections = map[string]string{
	"till":        "sell",
	"till_return": "sell#take-goods-back",
	"till_drawer": "sell#the-drawer",
	"cashiers":    "access#cashiers",

	"customers":     "credit",
	"customer":      "credit",
	"customer_form": "credit",
	"posting":       "credit#payments-and-charges",
	"payment":       "credit#payments-and-charges",

	"articles":           "articles",
	"article":            "articles",
	"articles_stock":     "articles#keep-the-stock",
	"articles_low":       "articles#what-to-order",
	"articles_percent":   "articles#change-prices",
	"articles_unmatched": "articles#lines-without-an-article",
	"articles_import":    "articles#import-your-list",

	"backups":      "backup#make-a-backup",
	"restore":      "backup#restore",
	"disk":         "backup#a-disk-that-takes-no-write",
	"recovery_key": "backup#make-a-backup",
	"centre":       "centre",
	"box_orders":   "centre",
	"counter":      "console",
	"break":        "console#break-it",
	"graph":        "console#technical-pages",
	"truth":        "console#technical-pages",
	"technical":    "console#technical-pages",
	"rail":         "file#states-of-a-ticket",
	"ticket":       "answers",
	"confirm":      "console#before-and-after-an-act",
	"settle":       "attention",
	"attention":    "attention",
	"orders":       "day#search",
	"day":          "day",

	"reports":          "reports",
	"reports_articles": "reports#what-sells",
	"reports_cashiers": "reports#what-the-cashiers-did",
	"reports_debts":    "reports#who-owes",

	"order":         "returns",
	"receipt":       "orders#the-story-and-the-audit-trail",
	"money":         "returns#when-you-refund-by-hand",
	"refund":        "returns",
	"relay":         "gateway",
	"pause":         "console#technical-pages",
	"sessions":      "access",
	"network":       "access#open-it-to-the-network",
	"code":          "box",
	"token":         "setup#users-and-tokens",
	"settings":      "setup",
	"welcome":       "setup",
	"owner":         "setup",
	"step":          "setup",
	"keeper":        "setup",
	"setting":       "setup#sources-targets-and-alerts",
	"letterhead":    "setup#the-receipt-for-a-customer",
	"slip":          "setup#the-receipt-for-a-customer",
	"paper":         "setup#the-tills-paper",
	"account_paper": "setup#the-tills-paper",
	"error":         "operate",
	"import":        "spreadsheets#import-credit-limits",
	"reconcile":     "spreadsheets#reconcile-a-statement",
	"sources":       "connect",
	"deliveries":    "connect#when-a-message-was-set-aside",
	"delivery":      "connect#when-a-message-was-set-aside",
	"waiting":       "attention#orders-that-wait-for-a-person",
	"choose":        "attention#orders-that-wait-for-a-person",
}

// Help returns the address of the view's section of the manual, or "".
func (s sheet) Help() string {
	if s.You.IsCashier() {
		return manual.Address(tillManual, s.Lang)
	}
	if section, has := helpSections[s.Page]; has {
		return manual.Address(section, s.Lang)
	}
	return ""
}

// manualSheet is a page of the manual, or the table of contents.
type manualSheet struct {
	Groups []manual.Group
	Lang   string // of Text
	Text   template.HTML
	Note   string // set if Text is not in the visitor's language
}

// manualPages is GET /manual.
func (c *Console) manualPages(v *visit) error {
	return v.show(http.StatusOK, "manual", sheet{Body: manualSheet{Groups: manual.Contents(v.lang.code)}})
}

// manualPage is GET /manual/connect. The script for a till's own page lies beside the pages.
func (c *Console) manualPage(v *visit) error {
	if v.Param("id") == "till.js" {
		return v.Blob(http.StatusOK, "text/javascript; charset=utf-8", manual.Script())
	}
	return v.showManual(v.Param("id"))
}

func (v *visit) showManual(topic string) error {
	p, found := manual.Find(topic, v.lang.code)
	if !found {
		return refusal{http.StatusNotFound, "error.not_found", ""}
	}
	text, err := p.HTML()
	if err != nil {
		return err
	}
	s := manualSheet{Lang: p.Lang, Text: text}
	if p.Lang != v.lang.code {
		s.Note = manual.OnlyInEnglish
	}
	return v.show(http.StatusOK, "manual", sheet{Title: p.Title, Body: s})
}
