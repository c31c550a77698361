package app_test

import (
	"testing"
)

const orderSecret = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="

func TestNoOrdersClosesOnlyThatRoute(t *testing.T) {
	inEmptyShop(t, func(s *tillShop) {
		secret := s.write("secret", orderSecret)
		s.refuses("serve --no-orders --webhook-secret-file " + secret).has("give only one")

		s.write("shop.toml", "no-orders = true\nwebhook-addr = '127.0.0.1:8081'\n")
		s.startAgain()
		s.send("POST", "/webhooks/orders", anOrder).has("403", "--no-orders")
		status, answer := s.rig.try("POST", "http://127.0.0.1:8081/webhooks/orders", anOrder)
		if status != 403 {
			s.Errorf("at the address for webhooks: %d %s", status, answer)
		}
		s.send("POST", "/order", anOrder).has("404").lacks("/webhooks/orders")
		s.page("/").has("Sell at this counter").lacks("curl") // nothing was kept, so it is still the welcome page
		s.page("/welcome").lacks("curl")
		s.page("/?try").lacks("curl -sS", "first order")

		s.startAgain("--source", "shop2="+secret)
		s.send("POST", "/webhooks/shop2/orders", anOrder).has("401", "signature")
	})
}

func TestFirstUsersFormAsksAboutLocalhost(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		for _, form := range []struct{ page, action string }{{"/welcome/account", "/welcome/account"}, {"/sessions", "/settings/accounts"}} {
			for _, answer := range []struct{ field, stranger, says string }{
				{"&local_login=required", "401", "needs a login too"},
				{"&local_login=optional", "200", "runs needs no login"},
				{"", "401", "there has been a user"},
			} {
				o := newBox().atTheBox()
				o.env.Environ = []string{}
				o.serve()
				o.get(form.page).has(`value="required" checked`)
				o.post(form.action, "local_login=maybe&do=add&role=operate&"+ownerForm).has("400")
				o.post(form.action, "do=add&role=operate&"+ownerForm+answer.field).has("200").lacks("at /login")
				o.get("/sessions").has("at /sessions", answer.says)
				o.page("/api/stats").has(answer.stranger + " ")
				o.stop()
			}
		}
	})
}

func TestChoiceAboutLocalhostIsGuarded(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		const choose, addEva = "/settings/local-login", "do=add&role=operate&name=eva&local_login=optional&"
		o := newBox().atTheBox()
		o.serve()
		o.post(choose, "local_login=required").has("nobody could log in")
		o.addUser("ana", theirPhrase)
		o.post(choose, "local_login=required&yours=wrong").has("not your current password", "runs needs no login")
		o.post(choose, yours).has("400")
		o.post(choose, "local_login=required"+yours).has("at /sessions", "Your choice is saved")
		o.post("/settings/accounts", addEva+ownerForm+yours).has("eva can log in")
		o.addUser("admin", theirPhrase)
		o.post(choose, "local_login=optional"+yours).has("Ask admin")
		o.page("/api/stats").has("401 ")
	})
}
