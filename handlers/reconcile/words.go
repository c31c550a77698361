package reconcile

import "comanda/handlers/spreadsheet"

type phrase = spreadsheet.Phrase

var titles = map[Kind]phrase{
	Twice: {EN: "Perhaps refunded twice",
		ES: "Posible reembolso doble"},
	Missing: {EN: "Missing from the statement",
		ES: "Falta en el estado de cuenta"},
	Failed: {EN: "Failed at the gateway",
		ES: "Falló en la pasarela"},
	Different: {EN: "Different amount",
		ES: "Importe distinto"},
	Extra: {EN: "Extra: only on the statement",
		ES: "De más: solo está en el estado de cuenta"},
	Unrecorded: {EN: "Paid by the gateway, not done here",
		ES: "La pasarela ya lo pagó, pero aquí no consta"},
	Simulated: {EN: "Missing: it was only simulated",
		ES: "Falta: solo fue un simulacro"},
	ByHand: {EN: "Missing: it was marked as done by hand",
		ES: "Falta: se marcó a mano como hecho"},
	Reported: {EN: "Missing: only the shop reports it",
		ES: "Falta: solo la tienda lo informa"},
	AtEdge: {EN: "Missing, perhaps on the statement before or after",
		ES: "Falta; quizá está en el estado de cuenta anterior o siguiente"},
	Repeated: {EN: "The same row twice",
		ES: "La misma fila dos veces"},
	Probable: {EN: "Only amount and date agree",
		ES: "Solo coinciden el importe y la fecha"},
}

var advice = map[Kind]phrase{
	Twice: {EN: "Open the payment at the gateway. If it has two refunds, ask the gateway to cancel one, or the customer to return it.",
		ES: "Abra el pago en la pasarela. Si tiene dos reembolsos, pida a la pasarela que cancele uno o al cliente que lo devuelva."},
	Missing: {EN: "Look the reference up at the gateway: it may be booked in the next period. Refund the customer again only if the gateway confirms that it has no such refund.",
		ES: "Busque la referencia en la pasarela: puede aparecer en el siguiente periodo. Vuelva a reembolsar solo si la pasarela confirma que ese reembolso no existe."},
	Failed: {EN: "It counts as done here, but the customer has not got the money. See the reason at the gateway, then refund it there or another way.",
		ES: "Aquí consta como hecho, pero el cliente no recibió su dinero. Vea el motivo en la pasarela y reembolse ahí mismo o por otro medio."},
	Different: {EN: "Check at the gateway whether a fee or a change of currency explains it. If not, settle the difference with the customer.",
		ES: "Revise en la pasarela si se debe a una comisión o a un cambio de moneda. Si no, ajuste la diferencia con el cliente."},
	Extra: {EN: "comanda has no record of it. See at the gateway who made it, tell your accountant, and do not refund it again here.",
		ES: "comanda no lo tiene registrado. Vea en la pasarela quién lo hizo, avise a su contador y no lo reembolse otra vez aquí."},
	Unrecorded: {EN: "Do not send it again. Open the order and mark the refund as done, with the statement's reference.",
		ES: "No lo envíe de nuevo. Abra el pedido y marque el reembolso como hecho, con la referencia del estado de cuenta."},
	Simulated: {EN: "No gateway was connected, so no money moved. If the order was real, refund it at the gateway.",
		ES: "No había una pasarela conectada, así que no se movió dinero. Si el pedido era real, reembólselo en la pasarela."},
	ByHand: {EN: "Read the reason in the order. If it was paid in cash or by transfer, all is well; if not, look for it at the gateway.",
		ES: "Lea el motivo en el pedido. Si se pagó en efectivo o por transferencia, todo está bien; si no, búsquelo en la pasarela."},
	Reported: {EN: "The shop's system lists this refund, which is no proof of money. If it was paid in cash or by transfer, all is well; if not, look for it at the gateway.",
		ES: "El sistema de la tienda registra este reembolso, lo que no prueba que se pagó. Si se pagó en efectivo o por transferencia, todo está bien; si no, búsquelo en la pasarela."},
	AtEdge: {EN: "It was made before the statement's first row or after its last. Compare a statement that covers the whole day.",
		ES: "Se hizo antes de la primera fila o después de la última. Compare un estado de cuenta que abarque el día completo."},
	Repeated: {EN: "Remove the row if you joined two downloads. If the gateway's own file has it twice, ask whether you were charged twice.",
		ES: "Quite la fila si juntó dos descargas. Si viene repetida en el archivo de la pasarela, pregunte si se la cobraron dos veces."},
	Probable: {EN: "No reference links the two. Check at the gateway that it went to this customer.",
		ES: "Ninguna referencia los relaciona. Confirme en la pasarela que fue para este cliente."},
}

var tableHeader = phrase{EN: "finding,order,customer,our amount,our currency,our date,our reference,statement amount,statement currency,statement date,statement reference,statement line,what to do",
	ES: "diferencia,pedido,cliente,importe propio,moneda propia,fecha propia,referencia propia,importe en pasarela,moneda en pasarela,fecha en pasarela,referencia en pasarela,fila del archivo,qué hacer"}

// The remarks that a choice in Options mends.
var (
	NoAmountColumn = phrase{EN: "Choose the column of the amount. The file has: %s.",
		ES: "Elija la columna del importe. El archivo tiene: %s."}
	NoIDColumn = phrase{EN: "Choose the column of the refund's reference, the payment or the order. The file has: %s.",
		ES: "Elija la columna de la referencia del reembolso, del pago o del pedido. El archivo tiene: %s."}
	NoPeriod = phrase{EN: "No row has a date. Choose the column of the date, or the period's first and last day.",
		ES: "Ninguna fila tiene fecha. Elija la columna de la fecha, o el primer y el último día del periodo."}
	NoRefundRows = phrase{EN: "No row is a refund (%s). If one of these types means a refund, choose it.",
		ES: "Ninguna fila es un reembolso (%s). Si alguno de estos tipos significa reembolso, indíquelo."}
)

// Other faults.
var (
	noHeader = phrase{EN: "No row names the columns. Download the statement with its header.",
		ES: "Ninguna fila nombra las columnas. Descargue el estado de cuenta con su encabezado."}
	noRows = phrase{EN: "There are no rows below the header. Download the statement again, or choose its period if nothing happened in it.",
		ES: "No hay filas debajo del encabezado. Descargue de nuevo el estado de cuenta, o elija su periodo si no hubo movimientos."}
	noSuchColumn = phrase{EN: "There is no column “%s”. Choose one of: %s.",
		ES: "No existe la columna “%s”. Elija una de estas: %s."}
	listOfPayments = phrase{EN: "This looks like a list of payments, whose “%s” sums refunds without their dates. Download the balance or activity report, or choose that column as the amount.",
		ES: "Parece una lista de pagos: “%s” suma los reembolsos sin sus fechas. Descargue el reporte de saldo o de movimientos, o elija esa columna como importe."}
	noType = phrase{EN: "The row is negative and has no type. Fill it in, or remove the row if it is a total.",
		ES: "La fila es negativa y no tiene tipo. Escríbalo, o quite la fila si es un total."}
	badPeriod = phrase{EN: "“%s” to “%s” is no period. Write the days like 2026-01-31, the earlier one first.",
		ES: "De “%s” a “%s” no es un periodo. Escriba los días como 2026-01-31, primero el más antiguo."}
	longPeriod = phrase{EN: "The shop has too many refunds from %s to %s. Choose a shorter period.",
		ES: "La tienda tiene demasiados reembolsos del %s al %s. Elija un periodo más corto."}
)

// Notes.
var (
	negativeRows = phrase{EN: "No column gives the rows' type, so the negative ones count as refunds.",
		ES: "Ninguna columna indica el tipo, así que las filas negativas cuentan como reembolsos."}
	allRows = phrase{EN: "No column gives the rows' type, so all count as refunds.",
		ES: "Ninguna columna indica el tipo, así que todas las filas cuentan como reembolsos."}
	otherRows = phrase{EN: "Rows that are no refunds were left out (%s).",
		ES: "Se omitieron las filas que no son reembolsos (%s)."}
	sheetSkipped = phrase{EN: "Left out, since it is no list of refunds.",
		ES: "Se omitió porque no es una lista de reembolsos."}
	outsidePeriod = phrase{EN: "Refunds of the statement outside the period were left out: %d.",
		ES: "Reembolsos del estado de cuenta omitidos por estar fuera del periodo: %d."}
	otherGateways = phrase{EN: "Refunds through other gateways were not compared (%s).",
		ES: "No se compararon los reembolsos de otras pasarelas (%s)."}
	otherChargebacks = phrase{EN: "Rows of chargebacks that were reversed, lie outside the period or name none of your orders were left out: %d.",
		ES: "Filas de contracargos omitidas porque se revirtieron, están fuera del periodo o no corresponden a ninguno de sus pedidos: %d."}
	failedThere = phrase{EN: "The refund %s has failed, and counts on neither side.",
		ES: "El reembolso %s falló y no cuenta en ninguno de los dos lados."}
	undated = phrase{EN: "The row has no date. If the file was cut off here, download it again.",
		ES: "La fila no tiene fecha. Si el archivo quedó cortado aquí, descárguelo de nuevo."}
	onlySimulated = phrase{EN: "comanda only simulated the refund of order %s. See at the gateway who made this one.",
		ES: "comanda solo simuló el reembolso del pedido %s. Vea en la pasarela quién hizo este."}
	remembered = phrase{EN: "Your choices are remembered for statements with these columns.",
		ES: "Lo que eligió se recordará para los estados de cuenta con estas columnas."}
)
