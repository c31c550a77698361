package shop

// LastIndexed is the number of the last order that the index holds.
const LastIndexed = `coalesce((SELECT last_order FROM index_cursor WHERE id = 1), 0)`

const (
	insertStale    = `INSERT INTO index_open (number, ticket_id, phase) SELECT rowid, 0, '' FROM orders WHERE rowid <= ` + LastIndexed
	sqlStaleOrder  = insertStale + ` AND order_id = $1 ON CONFLICT DO NOTHING`
	sqlStaleOrders = insertStale + ` AND order_id` + InTexts + ` ON CONFLICT DO NOTHING`
	sqlStaleTicket = insertStale + ` AND order_id = (SELECT aggregate_id FROM outbox WHERE id = $1) ON CONFLICT DO NOTHING`
)

// orderChanged must be told of a change to a decided order, unless an open ticket of it changes its status too.
func (tx *Tx) orderChanged(orderID string) error {
	return tx.sql.Do(sqlStaleOrder, orderID)
}

// ordersChanged is orderChanged for any number of orders.
func (tx *Tx) ordersChanged(orderIDs []string) error {
	switch len(orderIDs) {
	case 0:
		return nil
	case 1: // the usual case needs no list
		return tx.orderChanged(orderIDs[0])
	}
	return tx.sql.Do(sqlStaleOrders, TextList(orderIDs))
}

// endedTicketChanged is orderChanged for late news of a ticket.
func (tx *Tx) endedTicketChanged(ticket int64) error {
	return tx.sql.Do(sqlStaleTicket, ticket)
}
