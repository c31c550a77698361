package articlelist

import (
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
)

// field is what a column means.
type field int

const (
	code field = iota
	name
	price
	stock
	barcode
	minimum
	unit
	byWeight
	tax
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
	parent // of a variation: a code, or "id:" and the vendor's id
	fields
)

// headers has the names of each field's column as spreadsheet.Key writes them, the best first.
var headers = [fields]string{
	code: `sku variantsku ref codigo code clave referencia reference itemcode productcode articlecode codigoproducto codigoarticulo codigointerno
		claveproducto clavearticulo cod codproducto codarticulo itemnumber itemno articlenumber partnumber plu`,
	name: `name nombre itemname productname articlename nombreproducto nombrearticulo title titulo producto product articulo article item
		descripcion description descripcionproducto descripcionarticulo itemdescription productdescription concepto productos articulos`,
	price: `precioventa pventa preciovta preciopublico precioalpublico ppublico precioventaalpublico pvp sellingprice salesprice retailprice
		precioconiva pricewithtax priceincltax price precio variantprice preciomenudeo menudeo preciounitario punitario unitprice preciofinal precio1 precios venta`,
	stock: `stock existencias existencia inventario instock currentquantity cantidadactual variantinventoryqty inventoryquantity inventory onhand qtyonhand quantityonhand
		stockquantity stockqty stocklevel currentstock stockactual existenciaactual inventarioactual inventarioinicial stockinicial quantity qty cantidad cant exist`,
	barcode: `barcode barcodes variantbarcode codigobarras codigosbarras codigobarra codbarras codbarra barras gtin ean ean13 upc upcean eanupc gtinupceanorisbn gtinupceanoisbn`,
	minimum: `minimum minimo min lowstock existenciasbajas stockalertcount lowstockamount cantidadbajoinventario invminimo inventariominimo stockminimo stockmin
		existenciaminima existenciasminimas cantidadminima minimumstock minstock reorderpoint reorderlevel puntoreorden`,
	unit:         `unit unidad unidadmedida unidadventa unitmeasure uom um unitandprecision tipoventa sevende sevendepor soldby`,
	byWeight:     `soldbyweight vendidoporpeso byweight weighed porpeso granel agranel`,
	tax:          `taxrate tasaiva tasaimpuesto tipoiva porcentajeiva vatrate tax iva vat impuesto impuestos`,
	currency:     `currency moneda divisa`,
	archived:     `archived archivado`,
	status:       `status estado estatus`,
	vendorID:     `token id productid itemid idproducto idarticulo`,
	handle:       `handle urlhandle`,
	option1:      `option1value opcion1valor variationname nombrevariante`,
	option2:      `option2value opcion2valor`,
	option3:      `option3value opcion3valor`,
	kind:         `type tipo`,
	defaultPrice: `defaultprice preciopordefecto preciopredeterminado`,
	regularPrice: `regularprice precionormal precioregular`,
	salePrice:    `saleprice preciorebajado`,
	saleDates:    `datesalepriceends datesalepricestarts diaqueterminaelpreciorebajado diaqueempiezaelpreciorebajado`,
	tracked:      `trackstock seguirelinventario usainventario`,
	forSale:      `availableforsale disponibleparaventa disponiblesparaventa enabled`,
	taxable:      `varianttaxable chargetax taxable taxstatus estadoimpuesto`,
	taxClass:     `taxclass claseimpuesto`,
	parent:       `parent superior`,
}

var (
	ofShop       = regexp.MustCompile(`^(.+?) ?\[(.+)\]$`)                                         // Loyverse
	ofLocation   = regexp.MustCompile(`^(Current Quantity|Stock Alert Count|Price|Enabled) (.+)$`) // Square
	notThePrice  = regexp.MustCompile(`\b(cost[eo]?|compra|purchase|proveedor|mayoreo|wholesale|(sin|mas|antes de) (iva|impuestos?)|without|excl?|net|neto|cents|centavos)\b`)
	rateInHeader = regexp.MustCompile(`(?i)^(?:tax|impuesto|iva|ieps|vat)\b.*?([\d.,]+) ?%\)?$`)
)

// columns says where a sheet has each field.
type columns struct {
	of    [fields][]int // the first of them with a value counts
	taxes []taxColumn
	shops []string // that have columns of their own
	shop  string   // the one that is read

	codeIsID bool // the sheet has no codes, so its ids serve as such
}

// taxColumn says with yes or no whether one tax applies.
type taxColumn struct {
	index int
	rate  money.Amount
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
				c.taxes = append(c.taxes, taxColumn{i, rate})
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
			return (field(f) == price && notThePrice.MatchString(spreadsheet.Words(header[i]))) || (field(f) == stock && strings.Contains(header[i], "?"))
		})
		if field(f) != barcode && field(f) != saleDates {
			found = found[:min(len(found), 1)]
		}
		c.of[f] = append(own.Find(strings.Fields(names)...), found...)
	}
	c.settle()
	return c
}

// settle decides on the columns whose meaning depends on others.
func (c *columns) settle() {
	if len(c.of[regularPrice]) == 0 { // not WooCommerce
		if len(c.of[price]) == 0 {
			c.of[price] = c.of[salePrice]
		}
		c.of[kind], c.of[salePrice] = nil, nil
	}
	c.of[price] = slices.Concat(c.of[price], c.of[defaultPrice], c.of[regularPrice])
	if len(c.of[code]) == 0 {
		c.of[code], c.codeIsID = c.of[vendorID], true
	}
}

func (c *columns) has(some ...field) bool {
	return slices.ContainsFunc(some, func(f field) bool { return len(c.of[f]) > 0 })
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
