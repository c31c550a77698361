package console

import (
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// resend posts a refused form again, as a browser would: with its hidden inputs, and these others.
func (s *configured) resend(refused response, path, inputs string) response {
	s.Helper()
	f, _ := url.ParseQuery(inputs)
	for _, input := range hiddenInput.FindAllStringSubmatch(refused.body, -1) {
		f.Set(input[1], input[2])
	}
	p := s.do("POST", path, f)
	p.never("SECRET")
	return p
}

// secretFiles returns the contents of the files of a source's secrets, by the files' endings.
func (s *configured) secretFiles() map[string]string {
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(s.path), "source-*"))
	all := map[string]string{}
	for _, file := range files {
		all[filepath.Ext(file)] = strings.TrimSpace(readFile(s.T, file))
	}
	return all
}

const (
	newShopify    = "/settings/edit?kind=source&preset=shopify"
	webhookSecret = "SECRET0123456789abcdef"
	shopifyInputs = "unknown=paid&untested=1&url=https://shop.example"
)

func TestRefusedFormKeepsItsSecrets(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine, "")
	p := s.save(newShopify, shopifyInputs+"&secret="+webhookSecret+"&token=SECRET%01").wants(422, "What you typed is kept")
	p = s.resend(p, newShopify, shopifyInputs+"&token=SECRET%02").wants(422, "What you typed is kept")
	s.resend(p, newShopify, shopifyInputs+"&token=SECRET-right").wants(303)
	if files := s.secretFiles(); files[".secret"] != webhookSecret || files[".token"] != "SECRET-right" {
		t.Errorf("saved %q", files)
	}
}

func TestKeptTokenGoesToNoOtherAddress(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine, "")
	p := s.save(newShopify, shopifyInputs+"&secret="+webhookSecret+"&token=SECRET-first&name=Bad+Name").wants(422)
	moved := strings.Replace(shopifyInputs, "shop.example", "other.example", 1)
	p = s.resend(p, newShopify, moved).wants(422, "never sent to a new address")
	s.resend(p, newShopify, moved+"&token=SECRET-second").wants(303)
	if files := s.secretFiles(); files[".secret"] != webhookSecret || files[".token"] != "SECRET-second" {
		t.Errorf("saved %q", files)
	}
}

func TestClientSecretReplacesTheRefusedToken(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine, "")
	p := s.save(newShopify, shopifyInputs+"&token=SECRET%01").wants(422)
	p = s.resend(p, newShopify, shopifyInputs+"&client-id=app&client=SECRET-client&name=Bad+Name").wants(422)
	s.resend(p, newShopify, shopifyInputs).wants(303)
	if files := s.secretFiles(); len(files) != 1 || files[".client"] != "app\nSECRET-client" {
		t.Errorf("saved %q", files)
	}
}

func TestRefusedFormKeepsASecretAddress(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine+"[alert]\nurl = \"https://chat.example/old\"\n", "")
	p := s.save(editAlerts, "url=https://chat.example/SECRET&format=wrong").wants(422)
	s.resend(p, editAlerts, "format=text").wants(303)
	s.hasSent("https://chat.example/SECRET")
}

func TestFormOfAnEarlierStartIsNotSavedWithoutItsSecrets(t *testing.T) {
	t.Parallel()
	p := newConfigured(t, managedLine, "").save(newShopify, shopifyInputs+"&secret="+webhookSecret+"&token=SECRET%01").wants(422)
	s := newConfigured(t, managedLine, "")
	s.resend(p, newShopify, shopifyInputs+"&token=SECRET-right").wants(409, "fill the form in again")
	s.holds(managedLine)
}

func TestRefusedFormKeepsTheTickOfASecretsFile(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, "", "")
	p := s.save(newShopify, shopifyInputs+"&secret=true&name=Bad+Name").wants(422)
	if !regexp.MustCompile(`name="secret"[^>]* checked`).MatchString(p.body) {
		t.Error("the webhook's secret is no longer ticked")
	}
}
