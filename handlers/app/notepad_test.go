package app_test

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"
)

func withCRLF(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }

func inUTF16(order unicode.Endianness, text string) string {
	encoded, _ := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(withCRLF(text)) // the text is valid
	return encoded
}

var savedByWindows = map[string]func(string) string{
	"CRLF":      withCRLF,
	"UTF-8 BOM": func(text string) string { return "\ufeff" + withCRLF(text) },
	"UTF-16 LE": func(text string) string { return inUTF16(unicode.LittleEndian, text) },
	"UTF-16 BE": func(text string) string { return inUTF16(unicode.BigEndian, text) },
}

const sourceWithAMap = `[[source]]
name = "till"
signature = "token"
credit = false
secret-file = "señal"
map = '''
# a comment
skip("año " + .id)
'''
`

func TestFilesSavedByWindows(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		for name, saved := range savedByWindows {
			t.Log(name)
			o := newBox().atTheBox()
			o.write("token", saved("sk_old\n"))
			o.write("señal", saved(tillsToken+"\n"))
			o.write("shop.toml", saved(oldSettings+sourceWithAMap))
			for _, head := range []string{"", "\n", "X-Topic: paid\n\n"} {
				o.env.Stdin = strings.NewReader(saved(head + `{"id":"ñ7"}` + "\n"))
				o.run("source test till").has("año ñ7")
			}

			o.stop = o.start("serve")
			o.post("/settings/zone", "zone=America/Bogota")
			shown{o.tillShop, name, o.settingsFile()}.has("zone = \"America/Bogota\"\r\n", "señal")
			o.startAgain()
			o.send("POST", "/webhooks/till/orders", `{"id":"7"}`).has("200")
			o.refundedOrder(here, "ORD-2")
			time.Sleep(time.Minute)
			if n := o.refunds.Load(); n != 1 {
				t.Errorf("%s: %d refunds came with the token", name, n)
			}

			o.env.Stdin = strings.NewReader(saved(theirPhrase + "\n"))
			o.run("passwd ana")
			o.send("POST", "/login", ownerForm).has("303")
			o.stop()
		}
	})
}

func TestMistakesOnWindowsAreNamed(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		b := newBox()
		b.write("token.txt", "sk_old")
		b.write("señal.txt", tillsToken)
		b.write("shop.toml.txt", oldSettings)
		if runtime.GOOS == "windows" { // elsewhere the released programs start beside such a file
			b.refuses("serve").has("shop.toml", ".txt added")
		}
		for _, c := range []struct{ text, cause string }{
			{oldSettings, ".txt added"},
			{sourceWithAMap, ".txt added"},
			{"# a\xf1o\n", "ANSI"},
			{"batch = 5\n" + inUTF16(unicode.LittleEndian, "workers = 1\n"), "PowerShell's >>"},
			{`db = "C:\Users\new"`, "single quotes"},
			{`db = "C:\new\test.db"`, "single quotes"},
			{`backup-dir = "\\nas\backups"`, "single quotes"},
			{`backup-dir = "E:\"`, "single quotes"},
			{strings.Replace(oldSettings, `"token"`, `"C:\temp\token"`, 1), "single quotes"},
			{strings.Replace(sourceWithAMap, "señal", `keys\new`, 1), "single quotes"},
		} {
			b.write("shop.toml", c.text)
			b.refuses("config check").has(c.cause)
		}
		b.write("shop.toml", "batch = 5\n")
		b.run("config check").has("shop.toml.txt is not read")
	})
}
