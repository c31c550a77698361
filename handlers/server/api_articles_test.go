package server

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"testing"

	"comanda/schema/till"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

func (c *counter) mark(sku string) int64 {
	var a struct{ Mark int64 }
	c.get("/api/articles/" + sku).wants(200).into(&a)
	return a.Mark
}

func (c *counter) counted(sku string, quantity int, mark int64) reply {
	c.t.Helper()
	return c.act("articles/"+sku+"/stock", fmt.Sprintf(`"kind":"counted","quantity":"%d","mark":%d`, quantity, mark))
}

// The book says 10. The shelf is counted at 8, 3 are sold, and then the count is saved.
func TestCountWhileSalesGoOn(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	mark := c.mark("A")
	c.sell("cash", "A 3")
	c.has("A", "7")
	c.counted("A", 8, mark).wants(201, `"change":"-2"`)
	c.has("A", "5")
	c.act("articles/A/stock", `"kind":"counted","quantity":"4"`).wants(201)
	c.counted("A", 8, mark).refused(till.CountedSince)
	c.act("articles/A/stock", `"kind":"received","quantity":"1,000"`).refused(till.BadQuantity)
	c.has("A", "4")
}

// The level ends as the shelf is, in whatever order goods move, tickets are carried out and a count is made and saved.
func TestCountWhileTicketsWait(t *testing.T) {
	testrun.Slow(t, "many tickets")
	t.Parallel()
	c := newCounter(t)
	c.setCredit("1000")
	random := rand.New(rand.NewPCG(1, 2))
	shelf := 100
	var sales []till.Entry
	happen := func() {
		for range random.IntN(4) {
			switch random.IntN(6) {
			case 0:
				c.carryOut()
			case 1:
				c.act("articles/B/stock", `"kind":"received","quantity":"5"`).wants(201)
				shelf += 5
			case 2:
				c.acts++
				c.post(body(fmt.Sprint(c.acts), fmt.Sprint(c.acts), "1", `[{"sku":"B","quantity":1}]`)).wants(200)
				shelf--
			default:
				if len(sales) > 0 {
					c.back(sales[0], "1").wants(201)
					shelf, sales = shelf+1, nil
					continue
				}
				shelf, sales = shelf-2, append(sales, c.sell("cash", "B 2"))
			}
		}
	}
	for range 25 {
		shelf -= random.IntN(2) // unnoted
		happen()
		mark, seen := c.mark("B"), shelf
		happen()
		c.counted("B", seen, mark).wants(201)
		happen()
		c.has("B", fmt.Sprint(shelf))
	}
}

func TestFindArticles(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.article("7501000111206", `"name":"Café soluble","price":"60","minimum":"3"`, "3")
	for query, want := range map[string]string{
		"code=012345678905": "[A]", "code=0012345678905": "[A]", "code=12345678905": "[A]", "code=a": "[A]", "code=07501000111206": "[7501000111206]", "code=": "[]", "code=1234": "[]",
		"q=CAFE": "[K 7501000111206]", "q=olla+caf": "[K]", "q=%25": "[]", "low=1": "[7501000111206]", "limit=1": "[A B K 7501000111206]",
	} {
		skus := []string{}
		for p := (page[till.Article]{Next: new("")}); p.Next != nil; {
			c.get("/api/articles?" + query + "&cursor=" + *p.Next).wants(200).into(&p)
			for _, a := range p.Items {
				skus = append(skus, a.SKU)
			}
		}
		reads(t, query+" "+fmt.Sprint(skus), query+" "+want)
	}
	c.get("/api/articles?code=%00").wants(400)
	c.put("/api/articles/N", `{"barcodes":["0012345678905"]}`).refused(till.CodeTaken, "Aceite")
	c.do("PUT", "/api/articles/A", `{}`, "Content-Type", "application/json", "If-None-Match", "*").refused(till.CodeTaken)
	c.put("/api/articles/A", `{"archived":true,"barcodes":["012345678905"]}`).wants(200)
	c.put("/api/articles/N", `{"barcodes":["0012345678905"]}`).wants(201)
	c.get("/api/articles?code=12345678905").wants(200, `[{"sku":"N"`)
}

func (c *counter) finds(query, want string) {
	c.t.Helper()
	var p page[till.Article]
	c.get("/api/articles?" + query).wants(200).into(&p)
	skus := []string{}
	for _, a := range p.Items {
		skus = append(skus, a.SKU)
	}
	reads(c.t, query+" "+fmt.Sprint(skus), query+" "+want)
}

func TestShortBarcodeIsNoCodeOfTheShop(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.put("/api/articles/10016", `{"name":"Kettle","price":"450"}`).wants(201)
	c.finds("code=00010016", "[]")
	c.put("/api/articles/TEA", `{"barcodes":["00010016"]}`).wants(201)
	c.put("/api/articles/10016", `{"name":"Kettle","price":"450","new_sku":"KETTLE"}`).wants(200)
	c.finds("code=00010016", "[TEA]")
	c.finds("code=10016", "[KETTLE]")
	reads(t, c.sell("cash", "10016 1").Lines[0].Name, "Kettle")
	c.put("/api/articles/KETTLE", `{"forget_codes":["10016"]}`).wants(200)
	c.finds("code=00010016", "[TEA]")
	c.finds("code=10016", "[TEA]")
	c.put("/api/articles/SALT", `{"barcodes":["12348"]}`).wants(201) // as a spreadsheet has left it
	c.finds("code=00012348", "[SALT]")
}

func TestBothFormsOfAUPC(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.put("/api/articles/CAN", `{"barcodes":["031200004567"]}`).wants(201)
	c.put("/api/articles/GUM", `{"barcodes":["07892135"]}`).wants(201)
	c.finds("code=03145627", "[CAN]")
	c.finds("code=0078900000215", "[GUM]")
	c.put("/api/articles/N", `{"barcodes":["03145627"]}`).refused(till.CodeTaken, "CAN")

	// An older release has let both forms in. Each still finds its own article, which can still be saved.
	c.update(func(tx *outbox.Tx) error {
		mark, err := stock.In(tx).StockMark()
		if err != nil {
			return err
		}
		old := till.Article{SKU: "OLD", Name: "Old", Unit: till.Piece, Currency: "MXN", Barcodes: []string{"03145627"}}
		_, _, err = stock.In(tx).ImportPiece(stock.ArticlesPiece{Changes: []stock.ArticleChange{{Article: old}}, Mark: mark}, "test")
		return err
	})
	c.finds("code=03145627", "[OLD]")
	c.finds("code=031200004567", "[CAN]")
	c.put("/api/articles/OLD", `{"price":"5","barcodes":["03145627"]}`).wants(200)
}

func TestSearchAcrossHyphensAndSpaces(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	for sku, name := range map[string]string{"1": "Coca-Cola 600 ml", "2": "Coca Cola Light", "3": "Papas al horno", "4": "Kellogg’s 7-Up"} {
		c.put("/api/articles/"+sku, `{"name":"`+name+`"}`).wants(201)
	}
	for query, want := range map[string]string{"cocacola": "[2 1]", "coca-cola": "[2 1]", "600+cocacola": "[1]", "cola+coca": "[2 1]", "sal": "[]", "kelloggs+7up": "[4]", "kellogg's": "[4]"} {
		c.finds("q="+query, want)
	}
}

func TestScanUnderAnotherKeyboardLayout(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.put("/api/articles/A-17", `{}`).wants(201)
	for arrived, meant := range map[string]string{"A'17": "A-17", `à&é"'(-è_çà(`: "012345678905", "ýřé+ééé+++ěéž": "7501000111206", "A'18": "", "café": ""} {
		var answer struct {
			Meant string `json:"meant_code"`
		}
		c.get("/api/articles?code="+url.QueryEscape(arrived)).wants(200, `"items":[]`).into(&answer)
		reads(t, arrived+" "+answer.Meant, arrived+" "+meant)
	}
}

func TestCustomersNameTurnsNoTextAround(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	c.put("/api/customers/lupe/account", `{"name":"Doña \u202eLupe\u2066"}`).wants(200, `"name":"Doña Lupe"`)
	c.put("/api/customers/Ana%E2%80%AE/credit", `{"limit":"10","currency":"MXN"}`).wants(200)
	c.update(func(tx *outbox.Tx) error {
		return shop.In(tx).SetCredits([]shop.CreditChange{{CustomerID: "7", Currency: "MXN", Limit: "10.00", Name: "Don \u202eBeto"}}, "test")
	})
	reads(t, c.count(`SELECT count(*) FROM customers WHERE name IN ('Doña Lupe', 'Ana', 'Don Beto')`), "3")
}
