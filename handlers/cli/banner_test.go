package cli

import (
	"strings"
	"testing"

	"comanda/handlers/settings"
)

// Over TLS the banner names the host that the certificate is for.
func TestBannerOverTLS(t *testing.T) {
	for name, want := range map[string]string{"": "https://127.0.0.1:8443/welcome", "example.com": "https://example.com:8443/welcome"} {
		var text strings.Builder
		Banner(&text, BannerInfo{URL: "https://127.0.0.1:8443", Cert: "cert.pem", Name: name})
		if !strings.Contains(text.String(), want) {
			t.Errorf("it says\n%s", &text)
		}
	}
}

func TestBannerNamesNoClosedWebhook(t *testing.T) {
	for _, inUse := range []bool{false, true} {
		var text strings.Builder
		Banner(&text, BannerInfo{URL: "http://127.0.0.1:8080", InUse: inUse, Webhooks: settings.WebhookConfig{NoOrders: true}})
		if strings.Contains(text.String(), "webhook ") {
			t.Errorf("it says\n%s", &text)
		}
	}
}
