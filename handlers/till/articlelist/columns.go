package articlelist

import (
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
)

// field is what a column means.
type field int

const (
	code field = iota
	name
	price
	cost
	stockField
	barcode
	minimum
	unit
	byWeight
	tax
	firstTax // on which the tax is due too
	department
	currency
	archived
	status
	// The others stand only in vendors' exports.
	vendorID
	handle // shared by an article's variants, of which only the first has a name
	option1
	option2
	option3
	kind
	defaultPrice
	regularPrice
	salePrice
	saleDates
	tracked
	forSale
	taxable
	taxClass
	tracker        // Shopify's, which is empty for what it keeps no stock of
	downloadedCost // in our own download, which repeats the cost there
	parent         // of a variation: a code, or "id:" and the vendor's id
	fields
)

// headers has the names of each field's column as spreadsheet.Key writes them, the best first.
var headers = [fields]string{
	code: `sku variantsku ref codigo code clave referencia reference itemcode productcode articlecode codigoproducto codigoarticulo codigointerno
		claveproducto clavearticulo cod codproducto codarticulo itemnumber itemno articlenumber partnumber plu`,
	name: `name nombre itemname productname articlename nombreproducto nombrearticulo title titulo producto product articulo article item
		descripcion description descripcionproducto descripcionarticulo itemdescription productdescription concepto productos articulos`,
	price: `precioventa pventa preciovta preciopublico precioalpublico ppublico precioventaalpublico pvp sellingprice salesprice retailprice
		precioconiva pricewithtax priceincltax price precio variantprice preciomenudeo menudeo preciounitario punitario unitprice preciofinal precio1 precios venta
		sellprice precioventa1 pvp1 price1 preciodetalle preciominorista`,
	cost: `costwithouttax costosinimpuesto cost costo coste preciocosto pcosto preciocoste costprice costperitem unitcost defaultunitcost costounitario costou
		preciocompra pcompra purchaseprice purchasecost buyprice buyingprice supplyprice costocompra ultimocosto costopromedio costgoods compra
		costwithtax costoconimpuesto costoconimpuestos costoconiva`,
	department: `department departamento depto dpto reportingcategory category categoria categories categorias linea familia rubro grupo seccion sector
		productcategory categoriaproducto categoryname nombrecategoria`,
	firstTax: `firsttax primerimpuesto ieps tasaieps porcentajeieps`,
	stockField: `stock existencias existencia inventario instock currentquantity cantidadactual variantinventoryqty inventoryquantity inventory onhand qtyonhand quantityonhand
		stockquantity stockqty stocklevel currentstock stockactual existenciaactual inventarioactual inventarioinicial stockinicial cantidadreal cantidadamano
		quantity qty cantidad cant exist inv`,
	barcode: `barcode barcodes variantbarcode codigobarras codigosbarras codigobarra codbarras codbarra cbarras barras gtin ean ean13 upc upcean eanupc gtinupceanorisbn gtinupceanoisbn`,
	minimum: `minimum minimo min lowstock existenciasbajas stockalertcount lowstockamount cantidadbajoinventario cantidadbajostock invminimo invmin inventariominimo stockminimo stockmin
		existenciaminima existenciasminimas cantidadminima minimumstock minstock reorderpoint reorderlevel puntoreorden`,
	unit:           `unit unidad unidadmedida unidadventa unitmeasure uom um unitandprecision tipoventa sevende sevendepor soldby`,
	byWeight:       `soldbyweight vendidoporpeso byweight weighed porpeso granel agranel`,
	tax:            `taxrate tasaiva tasaimpuesto tipoiva porcentajeiva vatrate tax iva vat impuesto impuestos`,
	currency:       `currency moneda divisa`,
	archived:       `archived archivado`,
	status:         `status estado estatus`,
	vendorID:       `token id productid itemid idproducto idarticulo`,
	handle:         `handle urlhandle`,
	option1:        `option1value opcion1valor variationname nombrevariante`,
	option2:        `option2value opcion2valor`,
	option3:        `option3value opcion3valor`,
	kind:           `type tipo`,
	defaultPrice:   `defaultprice preciopordefecto preciopredeterminado`,
	regularPrice:   `regularprice precionormal precioregular preciohabitual`,
	salePrice:      `saleprice preciorebajado preciooferta precioconrebaja`,
	tracked:        `trackstock seguirelinventario usainventario llevainventario controlainventario trackinventory managestock`,
	forSale:        `availableforsale disponibleparaventa disponiblesparaventa enabled`,
	taxable:        `varianttaxable chargetax taxable taxstatus estadoimpuesto`,
	taxClass:       `taxclass claseimpuesto`,
	parent:         `parent superior`,
	tracker:        `variantinventorytracker inventorytracker`,
	downloadedCost: `costatdownload costoaldescargar`,
}

// columnKind is what a column can be taken for.
type columnKind struct {
	name string  // under which a person sees and chooses it
	of   []field // a person's choice sets the first of them, and clears the others

	// sets is the field of an article that read gives a text, or "" for none. Without read, that is the text of the cell. The
	// kinds that set nothing are read by other means, since they name the article or depend on it.
	sets string
	read func(r *reader, row spreadsheet.Row) (text string, faults spreadsheet.Remarks)

	isFoundOnly bool // a person can't choose it
}

// columnKinds are in the order in which a preview shows them.
var columnKinds = []columnKind{
	{name: "code", of: []field{code}},
	{name: "name", of: []field{name}},
	{name: "price", of: []field{price}},
	{name: "cost", of: []field{cost, downloadedCost}},
	{name: "stock", of: []field{stockField}},
	{name: "barcode", of: []field{barcode}},
	{name: "department", of: []field{department}, sets: till.FieldDepartment, read: (*reader).readDepartment},
	{name: "minimum", of: []field{minimum}, sets: till.FieldMinimum, read: (*reader).readMinimum},
	{name: "unit", of: []field{unit}, sets: till.FieldUnit, read: (*reader).readUnit},
	{name: "by_weight", of: []field{byWeight}},
	{name: "tax", of: []field{tax, taxable, taxClass}, sets: till.FieldTaxRate, read: (*reader).readTax},
	{name: "first_tax", of: []field{firstTax}, sets: till.FieldFirstTaxRate, read: (*reader).readFirstTax},
	{name: "tracked", of: []field{tracked, tracker}, sets: till.FieldUntracked, read: (*reader).readUntracked},
	{name: "currency", of: []field{currency}, sets: till.FieldCurrency},
	{name: "archived", of: []field{archived, status, forSale}, sets: till.FieldArchived, read: (*reader).readArchived},
	{name: "variant", of: []field{option1, option2, option3}, isFoundOnly: true},
	{name: "offer", of: []field{salePrice, saleDates}, isFoundOnly: true},
	{name: "id", of: []field{vendorID, handle}, isFoundOnly: true},
	{name: "kind", of: []field{kind, parent}, isFoundOnly: true},
}

var (
	ofShop       = regexp.MustCompile(`^(.+?) ?\[(.+)\]$`)                                         // Loyverse
	ofLocation   = regexp.MustCompile(`^(Current Quantity|Stock Alert Count|Price|Enabled) (.+)$`) // Square
	notThePrice  = regexp.MustCompile(`\b(cost[eo]?|compra|purchase|proveedor|mayoreo|wholesale|(sin|mas|antes de) (iva|impuestos?)|without|excl?|net|neto|cents|centavos)\b`)
	datesOffer   = regexp.MustCompile(`^(date|dia|fecha)\b.*\b(sale price|rebaj\w+|oferta)\b`) // each of WooCommerce's translations has its own words
	rateInHeader = regexp.MustCompile(`(?i)^(?:tax|impuesto|iva|ieps|vat)\b.*?([\d.,]+) ?%\)?$`)
)

// columns says where a sheet has each field.
type columns struct {
	of    [fields][]int // the first of them with a value counts
	taxes []taxColumn
	shops []string // that have columns of their own
	shop  string   // the one that is read

	codeIsID bool // the sheet has no codes, so its ids serve as such
	isOwn    bool // the sheet is comanda's own export

	named     [fields][]int // all columns with one of the field's known headings
	chosen    [fields]bool  // by a person
	doubts    spreadsheet.Remarks
	questions spreadsheet.Remarks // a person must choose a column
	ifNew     spreadsheet.Remarks // likewise, if the sheet has a new article
}

// taxColumn says with yes or no whether one tax applies.
type taxColumn struct {
	index int
	rate  money.Amount
	field field // tax or firstTax
}

// splitShop takes the name of a shop off a header.
func splitShop(header string, all []string) (rest, shop string) {
	if m := ofShop.FindStringSubmatch(header); m != nil && spreadsheet.HeaderCurrency(header) == "" {
		return m[1], m[2]
	}
	if m := ofLocation.FindStringSubmatch(header); m != nil && slices.Contains(all, "Current Quantity "+m[2]) {
		return m[1], m[2]
	}
	return header, ""
}

// findColumns reads a header. shop is the one that was asked for, or "" for the first.
func findColumns(header []string, shop string) (c columns) {
	own, common := spreadsheet.Sheet{Header: make([]string, len(header))}, spreadsheet.Sheet{Header: make([]string, len(header))}
	for i, h := range header {
		if m := rateInHeader.FindStringSubmatch(h); m != nil {
			if rate, err := till.Typed(m[1]).Rate(); err == nil {
				c.taxes = append(c.taxes, taxColumn{i, rate, taxOf(h)})
				continue
			}
		}
		rest, of := splitShop(h, header)
		if of == "" {
			common.Header[i] = h
			continue
		}
		if !slices.Contains(c.shops, of) {
			c.shops = append(c.shops, of)
		}
		if (c.shop == "" && (shop == "" || spreadsheet.Words(shop) == spreadsheet.Words(of))) || c.shop == of {
			c.shop, own.Header[i] = of, rest
		}
	}
	for f, names := range headers {
		found := slices.DeleteFunc(common.Find(strings.Fields(names)...), func(i int) bool {
			return (field(f) == price && notThePrice.MatchString(spreadsheet.Words(header[i]))) || (field(f) == stockField && strings.Contains(header[i], "?"))
		})
		c.named[f] = found
		if field(f) != barcode {
			found = found[:min(len(found), 1)]
		}
		c.of[f] = append(own.Find(strings.Fields(names)...), found...)
	}
	for i, h := range header {
		if datesOffer.MatchString(spreadsheet.Words(h)) {
			c.of[saleDates] = append(c.of[saleDates], i)
		}
	}
	c.isOwn = isOwnExport(header)
	c.settle()
	return c
}

// taxOf says which of an article's taxes a heading names. Mexico's IVA is due on its IEPS too.
func taxOf(heading string) field {
	if slices.Contains(strings.Fields(spreadsheet.Words(heading)), "ieps") {
		return firstTax
	}
	return tax
}

// settle decides on the columns whose meaning depends on others.
func (c *columns) settle() {
	if len(c.of[regularPrice]) == 0 { // not WooCommerce
		if len(c.of[price]) == 0 {
			c.of[price] = c.of[salePrice]
		}
		if c.has(handle) { // Shopify's type is the shop's own word, and its category is from a list of Shopify's
			c.of[department] = slices.Concat(c.of[kind], c.of[department])
		}
		c.of[kind], c.of[salePrice], c.of[saleDates] = nil, nil, nil
	}
	c.of[price] = slices.Concat(c.of[price], c.of[defaultPrice], c.of[regularPrice])
	if len(c.of[code]) == 0 {
		c.of[code], c.codeIsID = c.of[vendorID], true
	}
}

func (c *columns) has(some ...field) bool {
	return slices.ContainsFunc(some, func(f field) bool { return len(c.of[f]) > 0 })
}

// setsAField reports whether the sheet can change a known article, although it may have no prices.
func (c *columns) setsAField() bool {
	for _, k := range columnKinds {
		needsPrice := k.sets == till.FieldCurrency
		if k.sets != "" && !needsPrice && c.has(k.of[0]) {
			return true
		}
	}
	namesTwice := len(slices.Concat(c.of[code], c.of[name], c.of[barcode])) >= 2
	return namesTwice || c.has(cost, stockField, byWeight)
}

// isExport reports whether the headings are those of a program that is known, so that they mean what they say.
func (c *columns) isExport() bool {
	isOfWooCommerce := c.has(vendorID) && c.has(regularPrice)
	return c.isOwn || len(c.shops) > 0 || c.has(handle) || isOfWooCommerce
}

// read names the columns that a person would want to check.
func (c *columns) read(header []string) string {
	used := slices.Concat(slices.Concat(c.of[:vendorID]...), c.of[salePrice])
	for _, t := range c.taxes {
		used = append(used, t.index)
	}
	var names []string
	for _, i := range used {
		names = append(names, header[i])
	}
	return strings.Join(names, ", ")
}
