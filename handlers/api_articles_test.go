package handlers

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"comanda/schema/till"
)

func (c *counter) mark(sku string) int64 {
	var a markedArticle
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
