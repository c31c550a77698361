package cli

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"comanda/handlers/settings"
	"comanda/handlers/shop/creditlist"
	"comanda/handlers/shop/reconcile"
	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/articlelist"
	"comanda/schema/charset"
)

// spreadsheetFlags are shared by the commands that read a spreadsheet.
type spreadsheetFlags struct {
	File     string `arg:"" help:"A CSV or xlsx file of at most 10 MB."`
	Decimal  string `env:"-" placeholder:"MARK" help:"point or comma: the decimal mark, where a column does not tell."`
	Encoding string `env:"-" placeholder:"NAME" help:"The encoding of a CSV file that is not UTF-8, such as windows-1252, macintosh or cp850."`
}

// content reads one byte beyond the limit, so that a larger file is refused without being read.
func (f spreadsheetFlags) content() ([]byte, error) {
	if f.Decimal != "" && f.Decimal != spreadsheet.Point && f.Decimal != spreadsheet.Comma {
		return nil, settings.Usage(fmt.Errorf("--decimal must be point or comma, not %q", f.Decimal))
	}
	if f.Encoding != "" && !charset.IsKnown(f.Encoding) {
		return nil, settings.Usage(fmt.Errorf("--encoding must be a name such as %s, not %q", strings.Join(spreadsheet.Encodings, ", "), f.Encoding))
	}
	in, err := os.Open(f.File)
	if err != nil {
		return nil, settings.Usage(fmt.Errorf("name a CSV or xlsx file: %w", err))
	}
	defer in.Close()
	data, err := io.ReadAll(io.LimitReader(in, spreadsheet.MaxBytes+1))
	if err != nil || f.Encoding == "" || !spreadsheet.NeedsEncoding(data) {
		return data, err
	}
	text, ok := spreadsheet.ToUTF8(data, f.Encoding)
	if !ok {
		return nil, settings.Usage(fmt.Errorf("%s is not valid in %s: give another --encoding, or save it as CSV UTF-8", f.File, f.Encoding))
	}
	return text, nil
}

// chosenColumns reads the flags --column FIELD=NAME.
func chosenColumns(flags, fields []string) (spreadsheet.Choice, error) {
	chosen := spreadsheet.Choice{}
	for _, choice := range flags {
		field, name, ok := strings.Cut(choice, "=")
		if !ok || !slices.Contains(fields, field) {
			return nil, settings.Usage(fmt.Errorf("--column must be FIELD=NAME with one of %s, not %q", strings.Join(fields, ", "), choice))
		}
		if earlier, twice := chosen[field]; twice && earlier != name {
			return nil, settings.Usage(fmt.Errorf("--column gives %s both %q and %q: keep one", field, earlier, name))
		}
		chosen[field] = name
	}
	return chosen, nil
}

// choiceFlags has the flags for each remark that asks for a choice.
var choiceFlags = map[spreadsheet.Phrase]string{
	spreadsheet.NotUTF8:         " (--encoding windows-1252, or macintosh for a Mac's file, or cp850)",
	spreadsheet.AmbiguousNumber: " (--decimal point, or comma)",
	spreadsheet.AmbiguousDate:   " (--dates dmy, or mdy)",
	creditlist.NoCurrency:       " (--currency MXN)",
	creditlist.NoLimitColumn:    " (--column limit=NAME)",
	creditlist.TwoLimitColumns:  " (--column limit=NAME)",
	creditlist.NoCustomerColumn: " (--column name=NAME, or id=NAME)",
	creditlist.NoIDs:            " (--column id=NAME)",
	creditlist.WhichSource:      " (--source NAME, or --source=-)",
	creditlist.OwnIDs:           " (--source NAME)",
	creditlist.AtSource:         " (--source=- if they are your own)",
	creditlist.NoHeader:         " (--column name=A --column limit=B)",
	articlelist.NoHeader:        " (--column name=A --column price=B)",
	articlelist.NoArticleColumn: " (--column name=NAME)",
	articlelist.NoNameColumn:    " (--column name=NAME)",
	articlelist.WhichName:       " (--column name=NAME)",
	articlelist.NoPriceColumn:   " (--column price=NAME, or price=-)",
	articlelist.WhichPrice:      " (--column price=NAME)",
	articlelist.NoCurrency:      " (--currency MXN)",
	articlelist.FirstShop:       " (--shop NAME)",
	articlelist.OtherShop:       " (--ids ignore, or follow)",
	articlelist.IDOfAnother:     " (--ids ignore, or follow)",
	articlelist.CostsUnsaid:     " (--costs with, or without)",
	articlelist.WayUnsaid:       " (--costs with, or without)",
	articlelist.NoStock:         " (--column stock=NAME, or --stock none)",
	articlelist.NoTax:           " (--tax 16)",
	reconcile.NoAmountColumn:    " (--column amount=NAME)",
	reconcile.NoIDColumn:        " (--column reference=NAME)",
	reconcile.NoPeriod:          " (--column date=NAME, or --from and --to)",
	reconcile.NoRefundRows:      " (--refund-type WORD)",
}

func (s *session) remarks(prefix string, all spreadsheet.Remarks) {
	for _, r := range all {
		s.printf("%s%s%s\n", prefix, s.show(r.In("en")), choiceFlags[r.Phrase])
	}
}
