package spreadsheet

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"fmt"
	"io"
	"maps"
	"runtime"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

const (
	bookPart, relationsPart = "xl/workbook.xml", "xl/_rels/workbook.xml.rels"
	sheetPart, textsPart    = "xl/worksheets/sheet1.xml", "xl/sharedStrings.xml"

	oneSheet    = `<sheet name="S" r:id="r1"/>`
	oneRelation = `<Relationship Id="r1" Type="x/worksheet" Target="worksheets/sheet1.xml"/>`
	headerRow   = `<row><c t="s"><v>0</v></c><c t="s"><v>1</v></c></row>`
	headerTexts = `<si><t>Cliente</t></si><si><t>Límite</t></si>`
)

// packed is a workbook in which Ana has a limit of 5, with other contents of some parts.
func packed(changed map[string]string) string {
	parts := map[string]string{bookPart: oneSheet, relationsPart: oneRelation, textsPart: headerTexts,
		sheetPart: headerRow + `<row><c t="inlineStr"><is><t>Ana</t></is></c><c><v>5</v></c></row>`}
	maps.Copy(parts, changed)
	var file bytes.Buffer
	w, packer := zip.NewWriter(&file), must(flate.NewWriter(nil, flate.BestSpeed))
	w.RegisterCompressor(zip.Deflate, func(out io.Writer) (io.WriteCloser, error) { packer.Reset(out); return packer, nil })
	for name, content := range parts {
		must(io.WriteString(must(w.Create(name)), "<all>"+content+"</all>"))
	}
	must(0, w.Close())
	return file.String()
}

func TestWorkbooksAsProgramsWriteThem(t *testing.T) {
	row := func(cells string) map[string]string { return map[string]string{sheetPart: headerRow + cells} }
	for want, changed := range map[string]map[string]string{
		"Ana=5": {"_rels/.rels": `<Relationship Type="x/officeDocument" Target="/Other/book.xml"/>`, `other\Book.xml`: oneSheet, bookPart: "",
			"other/_rels/book.xml.rels": `<Relationship Id="r1" Target="../xl/worksheets/sheet1.xml"/><Relationship Id="r2" Type="x/sharedStrings" Target="/t.xml"/>`,
			"t.xml":                     headerTexts, textsPart: ""},
		"Ana Luz_x0041_=1.5": {textsPart: headerTexts + "<si>\n<r><t>Ana</t></r>\n<r><rPr/><t>_x0020_Luz_x005F_x0041_</t></r><rPh><t>a</t></rPh></si>",
			sheetPart: headerRow + `<x:row><x:c t="s"><x:v>2</x:v></x:c><x:c><x:f>3/2</x:f><x:v>1.5</x:v></x:c><x:c r="XFD2" s="1"/></x:row>`},
		"=5": row(`<row><c r="B2"><v>5</v></c></row>`),
		"a=1.234 b=1234 c=5.5": row(`<row><c t="str"><v>a</v></c><c><v>1.234</v></c></row><row><c t="str"><v>b</v></c><c t="str"><v>1.234</v></c></row>` +
			`<row><c t="str"><v>c</v></c><c t="str"><v>5,50</v></c></row>`),
		"line 1000000: “#N/A”": row(`<row r="1000000"><c r="B1000000" t="e"><v>#N/A</v></c></row>`),
		"is empty":             {bookPart: `<sheet name="S" state="veryHidden" r:id="r1"/>`},
	} {
		if got := limits(packed(changed)); !strings.Contains(got, want) {
			t.Errorf("%q does not say %q", got, want)
		}
	}
	if sheets, _, _ := Read([]byte(packed(map[string]string{bookPart: `<workbookPr date1904="1"/>` + oneSheet})), nil); !sheets[0].from1904 {
		t.Error("the dates of 1904 were not noticed")
	}
}

// A small file that unpacks to much is read or refused with its cause, and allocates little even before any collection.
func TestWorkbooksAreBounded(t *testing.T) {
	testrun.Slow(t, "packs and reads large parts")
	many, parts := strings.Repeat, map[string]string{}
	for i := range maxParts {
		parts[fmt.Sprint(i)] = ""
	}
	for name, c := range map[string]struct {
		changed map[string]string
		want    string
	}{
		"styles":           {map[string]string{"xl/styles.xml": many("<xf/>", 9e6)}, "Ana=5"},
		"shared texts":     {map[string]string{textsPart: many("<si/>", maxShared+1)}, "more than 1000000 texts"},
		"a text, often":    {map[string]string{textsPart: "<si><t>" + many("a", 1e6) + "</t></si>", sheetPart: many(`<row><c t="s"><v>0</v></c></row>`, 60)}, "50 MB when unzipped"},
		"a sheet, often":   {map[string]string{bookPart: many(oneSheet, 60), sheetPart: many(" ", 1e6)}, "50 MB when unzipped"},
		"sheets":           {map[string]string{bookPart: many(oneSheet, maxParts+1)}, "more than 10000 sheets"},
		"relations":        {map[string]string{relationsPart: many(oneRelation, maxParts+1)}, "more than 10000 sheets"},
		"parts":            {parts, "more than 10000 sheets"},
		"far cells":        {map[string]string{sheetPart: many(`<row><c r="XFD1"><v>1</v></c></row>`, 200)}, "2000000 cells"},
		"too far a cell":   {map[string]string{sheetPart: `<row><c r="ZZZZZZ1"><v>1</v></c></row>`}, "damaged"},
		"too many columns": {map[string]string{sheetPart: "<row>" + many(`<c><v>1</v></c>`, 20_000) + "</row>"}, "damaged"},
		"one cell, often":  {map[string]string{sheetPart: "<row>" + many(`<c r="A1"><v>.1</v></c>`, 2) + "</row>"}, "damaged"},
		"a missing text":   {map[string]string{textsPart: ""}, "damaged"},
		"a giant cell":     {map[string]string{sheetPart: "<row><c><v>" + many("1", 40e6) + "</v></c></row>"}, "more than 1 MB"},
		"a cell of runs":   {map[string]string{textsPart: "<si>" + many("<t>"+many("a", 1000)+"</t>", 2000) + "</si>"}, "more than 1 MB"},
		"a giant tag":      {map[string]string{sheetPart: "<row" + many(` a=""`, 2e6) + "/>"}, "more than 1 MB"},
		"attributes":       {map[string]string{sheetPart: "<row" + many(` a=""`, maxAttrs+1) + "/>"}, "damaged"},
		"depth":            {map[string]string{sheetPart: many("<a>", 1e6) + many("</a>", 1e6)}, "damaged"},
	} {
		file := packed(c.changed)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got := limits(file)
		runtime.ReadMemStats(&after)
		if took := (after.TotalAlloc - before.TotalAlloc) >> 20; !strings.Contains(got, c.want) || took > 300 {
			t.Errorf("%s: %.100q after %d MB, want %q", name, got, took, c.want)
		}
	}
}
