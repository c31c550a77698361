package creditlist

import (
	"encoding/json"
	"strings"
	"testing"

	"comanda/handlers/text/spreadsheet"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// plans checks a preview's changes, each as "id=name=limit", and its texts.
func (b book) plans(file string, opt Choices, want string, says ...string) {
	b.Helper()
	opt.Currency = "MXN"
	b.update(func(tx *outbox.Tx) error {
		p, err := ReadAs([]byte(file), opt).Plan(tx)
		var got []string
		for _, c := range p.Changes {
			got = append(got, c.CustomerID+"="+c.Name+"="+strings.TrimSuffix(c.Limit, ".00"))
		}
		text, _ := json.Marshal(p)
		if got := strings.Join(got, ", "); got != want {
			b.Errorf("got %q, want %q, for\n%s\n%s", got, want, file, text)
		}
		for _, s := range says {
			if !strings.Contains(string(text), s) {
				b.Errorf("%s does not say %q", text, s)
			}
		}
		return err
	})
}

// The rows are made up.
const (
	shopifyList = "Customer ID,First Name,Last Name,Email,Default Address Company,Total Orders,Limit\n'7300000000011,Marta,Ejemplo,,Fonda Sol,1,5\n'7300000000012,,,,Bar Luna,0,6"
	wooList     = "ID,customer_id,user_login,display_name,first_name,last_name,billing_first_name,limit\n7,7,marta,marta,Marta,Ejemplo,Luis,5"
)

func TestNamesAreThoseOfTheList(t *testing.T) {
	b := newBook(t)
	const ana, fonda = "Ana Uno=Ana Uno=5", "Fonda Sol=Fonda Sol=5"
	for file, want := range map[string]string{
		",Active Status,Customer,Company,First Name,M.I.,Last Name,Credit Limit\n,Active,Ana Uno,,Ana,,Uno,5\n,Active,Eva Tres,,Eva,,Tres,": ana,
		"Customer,First Name,Last Name,Credit Limit\nOXXO,Luis,Dos,5":                                                                       "OXXO==5",
		"Customer full name,Email,Full name,Limit\nFonda Sol,,Luis Dos,5\n\nMonday, March 2 2026":                                           fonda,
		"Customer,Email,Full Name,Limit\nFonda Sol,,Luis Dos,5":                                                                             fonda,
		"Nombre completo del cliente;Nombre completo;Límite\nFonda Sol;Luis Dos;5\n;;Página 1":                                              fonda,
		"Cliente;Nombre;Apellido;Límite\nFonda Sol;Luis;Dos;5":                                                                              fonda,
		"Name,Company name,First name,Last name,Limit\nFonda Sol,,Luis,Dos,5":                                                               fonda,
		"Razón social,Nombre,Apellidos,Límite\nFonda Sol,Luis,Dos,5\n,Ana,Uno,5":                                                            fonda + ", " + ana,
		"Company,First Name,Last Name,Limit\nFonda Sol,Luis,Dos,5\n,Ana,Uno,5":                                                              fonda + ", " + ana,
		"Complete Name,Salesperson,Company,Credit Limit\nFonda Sol,Luis Dos,My Company,5.0":                                                 fonda,
		"Nombre completo,Vendedor,Empresa,Límite de crédito\nFonda Sol,Luis Dos,Mi empresa,5.0":                                             fonda,
		"Nombre,Apellido,Límite\nAna Uno,Uno,5":                                                                                             ana,
		"Nombre,Apellido paterno,Apellido materno,Límite\nAna,Uno,Uno,5":                                                                    "Ana Uno Uno=Ana Uno Uno=5",
		"Cliente,Nombre,Límite\nlupe,Lupe Paz,5":                                                                                            "lupe=Lupe Paz=5",
		"Cliente,Nombre,Apellido,Límite\nC7,Ana,Uno,5":                                                                                      "C7=Ana Uno=5",
		"Reference ID,First Name,Last Name,Company Name,Square Customer ID,Limit\n9,Ana,Uno,Sol,SQ1,5":                                      "SQ1=Ana Uno=5",
		"ID del cliente,Nombre del cliente,Código de cliente,Límite\nL1,Ana Uno,77,5":                                                       "L1=Ana Uno=5",
		shopifyList: "7300000000011=Marta Ejemplo=5, 7300000000012=Bar Luna=6",
		wooList:     "7=Marta Ejemplo=5",
	} {
		b.plans(file, Choices{}, want)
	}
	b.plans("Customer,Limit\nAna Uno,5\nEva,\nIda,", Choices{}, ana, "without a limit were left out: 2")
	b.plans("Customer,Limit\nEva,", Choices{}, "", "No row has a limit")
}

func TestColumnsAreChosen(t *testing.T) {
	b := newBook(t)
	const file = "Liste;2026\nKunde;Vorname;Nachname;Limit;Rahmen\nK1;Ana;Uno;1;5"
	chose := func(c spreadsheet.Choice) Choices { return Choices{Columns: c} }
	b.plans(file, Choices{}, "", "none of these columns is the customer")
	b.plans(file, chose(spreadsheet.Choice{"id": "kunde", "name": "Vorname", "surname": "Nachname", "limit": "Rahmen"}), "K1=Ana Uno=5")
	b.plans(file, chose(spreadsheet.Choice{"name": "Firma"}), "", "There is no column “Firma”")
	b.plans(shopifyList, chose(spreadsheet.Choice{"id": "-", "name": "Default Address Company"}), "Fonda Sol=Fonda Sol=5, Bar Luna=Bar Luna=6")
	b.plans("Customer,First Name,Last Name,Limit\nFonda Sol,Ana,Uno,5", chose(spreadsheet.Choice{"name": "First Name"}), "Ana Uno=Ana Uno=5")
}

func TestLimitsReachTheShopsCustomers(t *testing.T) {
	b := newBook(t)
	shops := func(chosen string, pairs ...string) Choices {
		opt := Choices{Source: chosen, Sources: map[string]string{}}
		for _, pair := range pairs {
			name, preset, _ := strings.Cut(pair, ":")
			opt.Sources[name] = preset
		}
		return opt
	}
	const own, web = "7300000000011=Marta Ejemplo=5, 7300000000012=Bar Luna=6", "web/7300000000011=Marta Ejemplo=5, web/7300000000012=Bar Luna=6"
	both := shops("", "web:shopify", "wp:woocommerce")
	b.plans(shopifyList, both, web, "has ordered before: 0 of 2")
	b.plans(wooList, both, "wp/7=Marta Ejemplo=5")
	b.plans("Id,Límite\n7300000000011,5\nwp/7,6", both, "web/7300000000011==5, wp/7==6")
	b.plans("Clave,Límite\n7,5", both, "7==5", "will not reach a connected shop")
	b.plans("Clave,Límite\n7,5", shops("wp", "wp:woocommerce"), "wp/7==5")
	b.plans("Name,Username,AOV,Limit\nAna Uno,ana,1,5", both, "Ana Uno=Ana Uno=5", "The list has no ids")
	b.plans(shopifyList, shops("", "web:shopify", "mx:shopify"), "", "Choose its source (mx, web)")
	b.plans(shopifyList, shops("web", "web:shopify", "mx:shopify"), web)
	b.plans(shopifyList, shops("-", "web:shopify"), own)
	b.plans(shopifyList, shops("wbe", "web:shopify"), "", "There is no source “wbe”")
	b.plans(shopifyList, shops("", "wp:woocommerce"), own, "will not reach a connected shop")
	b.plans(shopifyList, shops("", "web:"), web)
	b.plans(wooList, shops("", "web:"), "", "Choose its source")

	b.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{
			Event: shop.Event{EventID: "web/1", OrderID: "web/1", Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "web/1", EventID: "web/1", CustomerID: "web/7300000000012", Amount: "1.00", Currency: "MXN", Decision: "inventory", CreditOK: true, LineItems: shop.JSON("[]")},
		})
		return err
	})
	b.plans(shopifyList, both, web, "has ordered before: 1 of 2")
	b.update(func(tx *outbox.Tx) error {
		return shop.In(tx).SetCredit(shop.Credit{CustomerID: "7501234567890", Currency: "MXN", Limit: "1.00"}, "test")
	})
	b.plans("Id,Limit\n7501234567890,5", both, "7501234567890==5", "has ordered before: 1 of 1") // the number of a card
}
