package cli

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/shop/uses"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

var wordOfAShop = regexp.MustCompile(`(?i)\b(shops?|orders?|refunds?|inventory|release|customers?|gateways?|classification)\b`)

// saysNoShop runs a command that must print want, and no word of a shop.
func (b *bench) saysNoShop(t *testing.T, command, want string) {
	t.Helper()
	code := b.run(strings.Fields(command)...)
	said := b.out.String() + b.err.String()
	if word := wordOfAShop.FindString(said); code != 0 || word != "" || !strings.Contains(said, want) {
		t.Errorf("%s exits %d and says %q, want %q:\n%s", command, code, word, want, said)
	}
}

func TestShortHelpShowsNoShop(t *testing.T) {
	b := newBench()
	b.saysNoShop(t, "serve --help", "--app-db")
	b.saysNoShop(t, "relay --help", "--app-db")
}

// shopCommands are the shop's own. Any other command may name a shop only by a flag.
var shopCommands = strings.Fields("demo world credit order receipt report events source preset centre articles till reconcile replay forget")

func TestHelpOfTheEngineNamesNoShop(t *testing.T) {
	k, _, err := parser(&grammar{}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	namesAShop := regexp.MustCompile(`(?i)[^-]\bshops?\b.*`)
	texts := []string{shortHelp(k.Model.Node)}
	for _, command := range k.Model.Children {
		if slices.Contains(shopCommands, command.Name) {
			continue
		}
		texts = append(texts, helpFor(command))
		for _, leaf := range command.Leaves(true) {
			texts = append(texts, helpFor(leaf))
		}
	}
	for _, text := range texts {
		if found := namesAShop.FindString(strings.ReplaceAll(text, "COMANDA_SHOP", "")); found != "" {
			t.Errorf("%.40q says %q", text, found)
		}
	}
}

func TestConfigCheckShowsNoShopUntilOneIsSetUp(t *testing.T) {
	const effect = "[effect.mail]\nurl = 'https://mail.example/'\n"
	const ticketSource = "[[source]]\nname = 'hooks'\nsignature = 'stripe'\nsecret-file = 'secret'\ntickets = ['mail']\nmap = 'skip(.type)'\n"
	t.Chdir(folder(t, "app.toml", effect+ticketSource))
	if err := os.WriteFile("secret", []byte("whsec_"+strings.Repeat("a", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	b := newBench()
	b.saysNoShop(t, "config check", "0 problems")
	b.saysNoShop(t, "config check app.toml", "target mail")
	if b.run("config", "check", "app.toml", "--json"); !strings.Contains(b.out.String(), `"name": "refund"`) {
		t.Errorf("the JSON lacks a built-in target: %s", &b.out)
	}
	if err := os.WriteFile("app.toml", []byte("inventory-url = 'https://stock.example/'\n"+effect), 0o600); err != nil {
		t.Fatal(err)
	}
	if b.run("config", "check", "app.toml"); !strings.Contains(b.out.String(), "target refund") {
		t.Errorf("a shop is not told of its refunds: %s", &b.out)
	}
}

func TestBackupShowsNoShopUntilOneIsSetUp(t *testing.T) {
	testrun.Slow(t, "makes several backups")
	t.Chdir(t.TempDir())
	file, err := store.Open(t.Context(), "comanda.db", db.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	b := newBench()
	b.saysNoShop(t, "backup plain.db", "KiB, verified")
	b.saysNoShop(t, "backup whole.bak --whole --new-key key.txt", "with its settings, verified")
	b.saysNoShop(t, "restore plain.db --db restored.db", "the database, checked")

	if err := file.Update(t.Context(), func(tx *outbox.Tx) error { return shop.In(tx).BeginSetUp(uses.Online, "MXN", "test") }); err != nil {
		t.Fatal(err)
	}
	for command, want := range map[string]string{"backup later.db": "0 orders of the shop", "config check": "target refund"} {
		if b.run(strings.Fields(command)...); !strings.Contains(b.out.String(), want) {
			t.Errorf("%s does not say %q: %s%s", command, want, &b.out, &b.err)
		}
	}
}
