package app_test

import (
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

func TestRunLeavesNoAddressInTheFile(t *testing.T) {
	testrun.Slow(t, "starts a shop many times")
	const fulfil = `[[rule]]
on = "order.accepted"
ticket = "fulfil"
[[workflow.fulfil.step]]
name = "pack"
effect = "pack"
[[workflow.fulfil.step]]
name = "ship"
effect = "ship"
after = ["pack"]
delay = "5m"
payload = '.input | {moment, shipping_address}'
`
	inHandingShop(t, "keep-bodies = '1h'\n"+rulesFor("pack", "ship")+fulfil, func(s *handingShop) {
		s.answers(func(h handed) int { return map[string]int{"ship": 422}[h.to] })
		s.tell("1", 1, street)
		s.tell("1", 2, another)
		s.got("pack 1 accepted")
		s.run("receipt shop/1 --json").has("no way to").lacks("Tinoco", "Porfirio", "PORFIRIO")
		s.run("runs show --json --key fulfil:order.accepted:shop/1").lacks("Tinoco", "Porfirio", "PORFIRIO")

		s.answers(nil)
		s.run("tickets retry " + s.ticket("comanda.step:fulfil%3Aorder.accepted%3Ashop/1:ship:0"))
		s.got("pack 1 accepted; ship 1 accepted")
		if s.taken[0].Address.Line1 != "Tinoco 12" || s.taken[1].Address.Line1 != "Porfirio 3" {
			s.Errorf("the services got\n%s\n%s", s.taken[0].body, s.taken[1].body)
		}
		s.stop()
		time.Sleep(72 * time.Hour)
		s.serve()
		time.Sleep(time.Minute) // the nightly maintenance is overdue
		if s.fileHas("Tinoco") || s.fileHas("Porfirio") {
			s.Error("the file still has an address")
		}
	})
}
