package creditlist

import "comanda/handlers/spreadsheet"

type phrase = spreadsheet.Phrase

// NoCurrency is the fault that Options.Currency mends.
var NoCurrency = phrase{EN: "The limit has no currency; later rows without one are not listed. Choose one for all such rows, or add a column “Currency”.",
	ES: "El límite no dice en qué moneda está; solo se señala la primera fila así. Elija una para todas las filas sin moneda o agregue la columna “Moneda”."}

// Faults.
var (
	noHeader = phrase{EN: "Not read, since no row names the columns. Add a first row with “Customer” and “Limit”.",
		ES: "No se leyó porque ninguna fila nombra las columnas. Agregue una primera fila con “Cliente” y “Límite”."}
	noLimitColumn = phrase{EN: "Not read, since none of these columns is the limit: %s. Call one “Limit”.",
		ES: "No se leyó porque ninguna de estas columnas es el límite: %s. Póngale “Límite” a la que corresponda."}
	noCustomerColumn = phrase{EN: "Not read, since none of these columns is the customer: %s. Call one “Customer”.",
		ES: "No se leyó porque ninguna de estas columnas es el cliente: %s. Póngale “Cliente” a la que corresponda."}
	twoLimitColumns = phrase{EN: "Both “%s” and “%s” may be the limit. Remove or rename one.",
		ES: "Tanto “%s” como “%s” pueden ser el límite. Quite una o cámbiele el nombre."}
	scaledColumn = phrase{EN: "“%s” counts in another unit. Write the amounts in full, and call the column “Limit”.",
		ES: "“%s” está en otra unidad. Escriba los importes completos y póngale “Límite” a la columna."}
	noRows = phrase{EN: "There are no customers below the header. Check that this is the right file.",
		ES: "No hay clientes debajo del encabezado. Revise que sea el archivo correcto."}
	tooManyLimits = phrase{EN: "The list has more than %d limits. Split it.",
		ES: "La lista tiene más de %d límites. Divídala."}
	noCustomer = phrase{EN: "The customer is empty. Fill it in, or remove the row if it is a total.",
		ES: "Falta el cliente. Escríbalo, o quite la fila si es un total."}
	badCustomer = phrase{EN: "“%s” has more than 100 characters, or control characters. Type it again.",
		ES: "“%s” tiene más de 100 caracteres o caracteres de control. Escríbalo de nuevo."}
	wrongEncoding = phrase{EN: "“%s” has letters that were damaged by an encoding. Save the list as .xlsx or “CSV UTF-8”.",
		ES: "“%s” tiene letras dañadas por la codificación. Guarde la lista como .xlsx o “CSV UTF-8”."}
	formulaError = phrase{EN: "“%s” is the error of a formula. Write the customer in its place.",
		ES: "“%s” es el error de una fórmula. Escriba el cliente en su lugar."}
	negative = phrase{EN: "The limit “%s” is negative. Write 0 for no credit.",
		ES: "El límite “%s” es negativo. Escriba 0 para no dar crédito."}
	badAmount = phrase{EN: "%s is no amount in %s. Write at most %d decimals, and 15 digits before them.",
		ES: "%s no es un importe en %s. Escriba como máximo %d decimales y 15 dígitos enteros."}
	badCurrency = phrase{EN: "The chosen currency “%s” does not exist. Choose a code such as MXN or USD.",
		ES: "La moneda elegida, “%s”, no existe. Elija un código como MXN o USD."}
	severalCustomers = phrase{EN: "“%s” may be several customers: %s. Write the id of the one you mean.",
		ES: "“%s” coincide con varios clientes: %s. Escriba la clave del que corresponde."}
	contradicts = phrase{EN: "“%s” has another limit or name in %s. Keep one row.",
		ES: "“%s” tiene otro límite u otro nombre en la %s. Deje una sola fila."}
)

// Doubts and notes.
var (
	takenAs = phrase{EN: "“%s” is taken to be your customer “%s”.",
		ES: "“%s” se toma como su cliente “%s”."}
	renamed = phrase{EN: "Customer %s changes name from “%s” to “%s”. Check that the id is right.",
		ES: "El cliente %s cambia de nombre: de “%s” a “%s”. Revise que la clave sea correcta."}
	looksLike = phrase{EN: "“%s” is a new customer, but looks like “%s”. If they are the same, write it that way.",
		ES: "“%s” es un cliente nuevo, pero se parece a “%s”. Si es el mismo, escríbalo así."}
	repeats = phrase{EN: "“%s” repeats %s, and counts once.",
		ES: "“%s” repite la %s y cuenta una sola vez."}
	bookCurrency = phrase{EN: "Limits without a currency are in %s, like all that you have.",
		ES: "Los límites sin moneda se toman en %s, como todos los que ya tiene."}
	balanceIgnored = phrase{EN: "The column “%s” is not read: an import never changes a balance. Note an old debt as a charge, on the customer's page or with `comanda credit charge`.",
		ES: "La columna “%s” no se lee: importar nunca cambia un saldo. Registre una deuda anterior como cargo, en la página del cliente o con `comanda credit charge`."}
	noAccounts = phrase{EN: "Limits are for each order alone, so sales on credit leave no debt. To keep balances, change the rule at the foot of Customers, or run `comanda credit mode account`.",
		ES: "Los límites son por pedido, así que lo fiado no deja adeudo. Para llevar saldos, cambie la regla al final de Clientes o use `comanda credit mode account`."}
	cutLimit = phrase{EN: "The limit is read as %s, and the next cell is “%s”. If they are one number, put quotation marks around it.",
		ES: "El límite se lee como %s y la celda siguiente dice “%s”. Si son un solo número, póngalo entre comillas."}
)
