package creditlist

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/shop/source"
	"comanda/handlers/text/spreadsheet"
)

// A vendor's export has the id 7, where its orders name the customer shop/7. Another system's 7 is another person, so a
// list's ids are a source's only if a person says so, or if the list is recognised as that vendor's.

// vendor is a preset whose customers can be exported.
type vendor struct {
	preset  string
	columns string         // each of them tells its export
	id      *regexp.Regexp // the form of its ids; nil if any system may have the same
}

var vendors = []vendor{
	{"shopify", "acceptsemailmarketing acceptssmsmarketing totalorders", regexp.MustCompile(`^[1-9]\d{12,13}$`)},
	{"square", "squarecustomerid idclientesquare", regexp.MustCompile(`^[0-9A-Z]{26}$`)},
	{"loyverse", "pointsbalance saldopuntos", regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)},
	{"woocommerce", "userlogin billingfirstname aov", nil},
	{"stripe", "", regexp.MustCompile(`^cus_\w{14,}$`)},
	{"paddle", "", regexp.MustCompile(`^ctm_\w{26}$`)},
}

func vendorByColumns(s spreadsheet.Sheet) (none vendor) {
	for _, v := range vendors {
		if s.Find(strings.Fields(v.columns)...) != nil {
			return v
		}
	}
	return none
}

func (v vendor) gave(ids []string) bool {
	return v.id != nil && !slices.ContainsFunc(ids, func(id string) bool { return !v.id.MatchString(id) })
}

// Presets returns Choices.Sources.
func Presets(sources []source.Config) map[string]string {
	presets := map[string]string{}
	for _, s := range sources {
		presets[s.Name] = s.Preset
	}
	return presets
}

// readSources adds the sources that have been in use to those of the settings.
func (p *planner) readSources(l List) map[string]string {
	presets := map[string]string{}
	for _, s := range p.used {
		presets[s.Name] = ""
	}
	maps.Copy(presets, l.opt.Sources)
	p.Sources = slices.Sorted(maps.Keys(presets))
	return presets
}

// chooseSource sets Plan.Source.
func (p *planner) chooseSource(l List) {
	presets := p.readSources(l)
	var ids []string
	for _, e := range l.entries {
		if e.id != "" && !e.total && !p.isAtSource(e.id) {
			ids = append(ids, e.id)
		}
	}
	named := slices.ContainsFunc(l.entries, func(e entry) bool { return e.id != "" })
	switch chosen := l.opt.Source; {
	case chosen == spreadsheet.None || len(l.entries) == 0:
	case chosen != "" && !slices.Contains(p.Sources, chosen):
		p.Faults = append(p.Faults, noSuchSource.With(chosen, cmp.Or(strings.Join(p.Sources, ", "), "–")))
	case !named && (chosen != "" || (l.vendor.preset != "" && len(p.Sources) > 0)):
		p.Doubts = append(p.Doubts, NoIDs.With())
	case chosen != "":
		p.Source = chosen
	case len(ids) > 0:
		p.recognise(l.vendor, ids, presets)
	}
}

func (p *planner) isAtSource(id string) bool {
	name, _, has := strings.Cut(id, "/")
	return has && slices.Contains(p.Sources, name)
}

// recognise finds the source of a list for which none was chosen. If several may be meant, it asks.
func (p *planner) recognise(v vendor, ids []string, presets map[string]string) {
	if v.preset == "" {
		for _, id := range ids {
			if _, own := p.byID[id]; own {
				return // the book has this list's ids as they stand
			}
		}
		if i := slices.IndexFunc(vendors, func(v vendor) bool { return v.gave(ids) }); i >= 0 {
			v = vendors[i]
		}
	}
	with := func(preset string) []string {
		return slices.DeleteFunc(slices.Clone(p.Sources), func(name string) bool { return presets[name] != preset })
	}
	fit, unknown := with(v.preset), with("")
	switch sure := v.id == nil || v.gave(ids); {
	case v.preset == "" && len(p.Sources) == 0:
	case v.preset == "" || len(fit)+len(unknown) == 0:
		p.Doubts = append(p.Doubts, OwnIDs.With(ids[0]))
	case len(fit) == 1 && sure:
		p.Source = fit[0]
	case len(fit) == 0 && len(unknown) == 1 && v.gave(ids):
		p.Source = unknown[0]
	default:
		p.Faults = append(p.Faults, WhichSource.With(strings.Join(p.Sources, ", ")))
	}
}
