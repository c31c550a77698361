package cli

import (
	"strings"
	"testing"
)

func TestWorldAsFlags(t *testing.T) {
	b := newBench()
	for line, own := range map[string]bool{"world --as paypal": true, "world --as paypal --key-ttl 24h": false} {
		b.must(t, strings.Fields(line)...)
		if as := b.asked.(WorldConfig).As; as.Name != "paypal" || as.OwnKeyTTL != own {
			t.Errorf("%s: %+v", line, as)
		}
	}
	for line, part := range map[string]string{"world --settle-after 1s": "--as", "world --as paypal --token-ttl 0": "1s or more",
		"prove --as stripe": "prove world --as stripe", "prove world --as stripe,till": `"till"`} {
		b.failed(t, exitUsage, part, strings.Fields(line)...)
	}
}
