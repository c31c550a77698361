package settings

import (
	"cmp"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/handlers/shop/source"
	"comanda/store/outbox"
)

// stepView is the page of a step that has no form elsewhere. Each step sets its own fields.
type stepView struct {
	Step  string
	Error string // of the last try, or ""

	Vendors          []vendorLink
	LinksToOtherShop bool
	Limit            *limitForm
	Trial            *trialForm
	LinksToBackups   bool
	Password         *PasswordPrompt // of Limit and Trial
}

type vendorLink struct{ Name, Href string }

type limitForm struct{ Amount, Currency string }

type trialForm struct{ Sources []trialSource }

type trialSource struct{ Name, Label string }

// shopLinks lead to the forms of the web shops that need no webhook.
func shopLinks() (links []vendorLink) {
	for _, one := range vendors(setup.Source) {
		preset, _ := source.Preset(one.Preset) // it is one of the list
		if preset.HasList() {
			query := page.QueryWith("kind", setup.Source, "preset", one.Preset, "step", "shop")
			links = append(links, vendorLink{Name: one.Name, Href: "/settings/edit?" + string(query)})
		}
	}
	return links
}

func gatewayLinks() (links []vendorLink) {
	for _, one := range vendors(outbox.LedgerRefund) {
		links = append(links, vendorLink{Name: one.Name, Href: stepFormPath("gateway", outbox.LedgerRefund, one.Preset)})
	}
	return links
}

// gatewayOfShop is the preset of a gateway whose vendor is that of a source, or "".
func gatewayOfShop(sources []setup.Entry) string {
	gateways := vendors(outbox.LedgerRefund)
	for _, shop := range sources {
		isShops := func(one vendor) bool { return source.PresetName(one.Preset) == source.PresetName(shop.Preset) }
		if i := slices.IndexFunc(gateways, isShops); i >= 0 {
			return gateways[i].Preset
		}
	}
	return ""
}

func newTrialForm(sources []setup.Entry) *trialForm {
	form := &trialForm{}
	for _, s := range sources {
		if s.Trial {
			form.Sources = append(form.Sources, trialSource{Name: s.Name, Label: cmp.Or(VendorName(s.Preset), s.Name)})
		}
	}
	return form
}

// leftStep is a step on the first page's list of what is left to set up.
type leftStep struct{ Label, Href, DismissHref string }

func newLeftSteps(l *page.Language, steps []string) (all []leftStep) {
	for _, step := range steps {
		all = append(all, leftStep{
			Label:       l.Say("step.do." + step),
			Href:        page.StepPath(step),
			DismissHref: "/settings/dismiss?" + string(page.QueryWith("step", step)),
		})
	}
	return all
}
