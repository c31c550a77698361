// Package paper describes what a till prints, apart from how it is printed. The console builds a Document for each kind of
// paper. Its template "paper" shows that in a browser, and package escpos encodes it for a receipt printer.
//
// All texts are finished: translated, with their amounts and times formatted. They may hold anything that a user has typed,
// so each renderer escapes them in its own way.
package paper

// Document is one paper, from top to bottom. An empty field is left out.
type Document struct {
	Head      Letterhead
	Title     string
	CopyMark  string // says that the paper was printed before
	Warning   string // stands in a frame
	Sections  []Section
	Signature string   // the caption of a line to sign on
	Barcode   *Barcode // begins the foot
	Foot      []Line
}

// Letterhead is how the shop names itself.
type Letterhead struct {
	Logo  []byte // a PNG or a JPEG
	Name  string
	TaxID string
	Note  string // may have several lines
}

// Section is a part of a paper that begins with a rule.
type Section []Block

// Block is what belongs together, such as an article with its price. No page breaks within it.
type Block struct {
	Heading string
	Lines   []Line
	Pairs   []Pair
	Table   *Table
}

// Style is the emphasis of a line or a pair.
type Style struct {
	IsBold  bool
	IsLarge bool
}

// The styles beside the plain one, which is the zero value.
var (
	Bold  = Style{IsBold: true}
	Grand = Style{IsBold: true, IsLarge: true}
)

// Line is a text that wraps.
type Line struct {
	Text    string
	IsQuote bool // a person has typed the text, in any language
	Style
}

// Pair is a label on the left, and its value on the right.
type Pair struct {
	Label   string
	Value   string
	IsQuote bool // a person has typed the label, in any language
	Style
}

// Table has its first column on the left, and the others on the right. Each row has a cell for each heading.
type Table struct {
	Caption  string
	Headings []string
	Rows     [][]string
}

// Add appends a section of these blocks. It leaves out the empty ones, and the section if all are empty.
func (d *Document) Add(blocks ...Block) {
	var section Section
	for _, b := range blocks {
		hasContent := len(b.Lines) > 0 || len(b.Pairs) > 0 || b.Table != nil
		if hasContent {
			section = append(section, b)
		}
	}
	if len(section) > 0 {
		d.Sections = append(d.Sections, section)
	}
}

// Add appends a plain pair, unless its value is empty.
func (b *Block) Add(label, value string) { b.AddStyled(label, value, Style{}) }

// AddStyled appends a pair, unless its value is empty.
func (b *Block) AddStyled(label, value string, style Style) {
	if value != "" {
		b.Pairs = append(b.Pairs, Pair{Label: label, Value: value, Style: style})
	}
}

// TextBlock is a block of one plain line.
func TextBlock(text string) Block { return Block{Lines: []Line{{Text: text}}} }
