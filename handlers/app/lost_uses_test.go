package app_test

import (
	"testing"

	"comanda/relay/queue"
)

// The file that stands in for a lost one is empty, so the settings say whose words its pages speak.
func TestLostFileKeepsTheWordsOfItsUse(t *testing.T) {
	// The settings may hide a shop, so an outbox too is warned of paying twice and of losing every record.
	ofShop := []string{"turned away for now", "refunded a second time", "the record of their debts"}
	ofOutbox := []string{"takes nothing for now", "paid a second time", "every other record"}
	mail := ownTable("mail", "204")
	courier := []queue.Task{goEffect("courier", succeed, byDefault)}
	for name, c := range map[string]struct {
		settings  string
		funcs     []queue.Task
		says, not []string
	}{
		"an outbox":              {mail, nil, ofOutbox, ofShop},
		"a shop with an effect":  {mail + "[refund]\nurl = 'http://127.0.0.1:9000/refunds'\n", nil, ofShop, ofOutbox},
		"a shop with a function": {"", courier, ofShop, ofOutbox},
	} {
		t.Run(name, func(t *testing.T) {
			inBoxes(t, func(newBox func() *box) {
				o := newBox().atTheBox()
				o.env.Queue.Tasks, o.env.NoBallast = c.funcs, false // the ballast shows that a file was there
				o.write("shop.toml", c.settings)
				o.serve()
				if c.funcs != nil {
					o.ask("PUT", here+"/api/articles/A", `{"name":"Café","price":"20.00","currency":"MXN"}`)
				}
				o.lose("shop.db", true)
				o.get("/").has(c.says...).lacks(c.not...)
			})
		})
	}
}
