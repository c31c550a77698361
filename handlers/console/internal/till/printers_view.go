package till

import (
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/printing"
	"comanda/schema/till"
	"comanda/store/journal"
)

// printersView is the page on which the owner gives tills their receipt printers.
type printersView struct {
	Error string // of the last try, or ""
	Cards []printerCard
	Add   printerForm
	Tills []string // to choose from
}

type printerCard struct {
	Till      string
	Summary   string
	HasDrawer bool
	Form      printerForm
}

type printerForm struct {
	IsOpen    bool
	Till      string
	AsksTill  bool
	Devices   []printerOption // the USB printers
	ByNetwork bool
	Address   string
	Columns   []printerOption
	Cuts      bool
	Pins      []printerOption
}

type printerOption struct {
	Value      string
	Label      string
	IsSelected bool
}

func newPrintersView(l *page.Language, f printerFacts) printersView {
	view := printersView{Tills: f.tills}
	refused := f.refused
	if refused != nil {
		view.Error = l.Say(f.reason)
	}
	for _, p := range f.printers {
		card := printerCard{Till: p.Till, Summary: printerSummary(l, p), HasDrawer: p.DrawerPin != 0, Form: newPrinterForm(l, p, f.devices)}
		if refused != nil && refused.Till == p.Till {
			card.Form = newPrinterForm(l, *refused, f.devices)
			card.Form.IsOpen = true
			refused = nil
		}
		view.Cards = append(view.Cards, card)
	}

	proposed := f.proposal()
	if refused != nil {
		proposed = *refused
	}
	view.Add = newPrinterForm(l, proposed, f.devices)
	view.Add.AsksTill = true
	view.Add.IsOpen = refused != nil || len(f.printers) == 0
	return view
}

// proposal pairs the first till without a printer with the first USB printer without a till.
func (f printerFacts) proposal() journal.Printer {
	proposed := journal.Printer{Columns: printerColumns[0], Cuts: true}
	if len(f.tills) == 0 && len(f.printers) == 0 {
		proposed.Till = till.FirstTill
	}
	for _, name := range f.tills {
		if !slices.ContainsFunc(f.printers, func(p journal.Printer) bool { return p.Till == name }) {
			proposed.Till = name
			break
		}
	}
	for _, d := range f.devices {
		if !slices.ContainsFunc(f.printers, func(p journal.Printer) bool { return p.Address == d.Path }) {
			proposed.Address = d.Path
			break
		}
	}
	return proposed
}

func columnsLabel(l *page.Language, columns int) string {
	millimetres := 80
	if columns == 32 {
		millimetres = 58
	}
	return l.Say("printers.roll", "Millimetres", millimetres, "Columns", columns)
}

func pinLabel(l *page.Language, pin int) string {
	if pin == 0 {
		return l.Say("printers.no_drawer")
	}
	return l.Say("printers.drawer_on", "Pin", pin)
}

func printerSummary(l *page.Language, p journal.Printer) string {
	return strings.Join([]string{page.Visible(p.Address), columnsLabel(l, p.Columns), pinLabel(l, p.DrawerPin)}, " · ")
}

func newPrinterForm(l *page.Language, p journal.Printer, devices []printing.Device) printerForm {
	form := printerForm{Till: p.Till, Cuts: p.Cuts}
	for _, d := range devices {
		label := l.Say("printers.usb", "Model", page.Visible(d.Model), "Path", d.Path)
		form.Devices = append(form.Devices, printerOption{Value: d.Path, Label: label, IsSelected: d.Path == p.Address})
	}
	isPluggedIn := slices.ContainsFunc(devices, func(d printing.Device) bool { return d.Path == p.Address })
	if !isPluggedIn && printing.IsDevice(p.Address) {
		label := l.Say("printers.unplugged", "Path", page.Visible(p.Address))
		form.Devices = append(form.Devices, printerOption{Value: p.Address, Label: label, IsSelected: true})
	}
	if !printing.IsDevice(p.Address) {
		form.ByNetwork = true
		form.Address = p.Address
	}
	for _, columns := range printerColumns {
		option := printerOption{Value: strconv.Itoa(columns), Label: columnsLabel(l, columns), IsSelected: columns == p.Columns}
		form.Columns = append(form.Columns, option)
	}
	for _, pin := range drawerPins {
		form.Pins = append(form.Pins, printerOption{Value: strconv.Itoa(pin), Label: pinLabel(l, pin), IsSelected: pin == p.DrawerPin})
	}
	return form
}
