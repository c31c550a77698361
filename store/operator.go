package store

import "comanda/store/internal/operator"

// TicketAct is [operator.TicketAct].
type TicketAct = operator.TicketAct
