package api

import (
	"net/http"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/store/centre"
	"comanda/store/runs"
	"comanda/store/shop"
)

// Routes lists every route under /api with its access level.
func (s *Service) Routes() []access.Route {
	view := func(path string, h echo.HandlerFunc) access.Route {
		return access.Route{Method: http.MethodGet, Path: path, Level: access.View, Handler: h}
	}
	act := func(method, path string, h echo.HandlerFunc) access.Route {
		return access.Route{Method: method, Path: path, Level: access.Operate, Handler: h}
	}
	all := []access.Route{
		view("/api/orders", s.listOrders),
		view("/api/search", s.findOrders),
		view("/api/orders/:id", s.getOrder),
		view("/api/orders/:id/refunds", s.listRefunds),
		view("/api/orders/:id/statement", s.getStatement),
		view("/api/tickets", s.listTickets),
		view("/api/tickets/:id", s.getTicket),
		access.ForLimited(view("/api/runs", s.listRuns)),
		access.ForLimited(view("/api/runs/:id", s.getRun)),
		view("/api/ledger", s.listLedger),
		view("/api/effects", s.listEffects),
		view("/api/graph", s.getGraph),
		view("/api/stats", s.getStats),
		view("/api/targets", s.listTargets),
		view("/api/customers/:id/credit", s.getCredit),
		view("/api/customers", s.listCustomers),
		view("/api/customers/:id/account", s.getAccount),
		view("/api/customers/:id/history", s.listEntries),
		view("/api/credit", s.getBook),
		view("/api/sources", s.listSources),
		view("/api/deliveries", s.listDeliveries),
		view("/api/deliveries/:id", s.getDelivery),
		view("/api/differences", s.listDifferences),
		view("/api/sales", s.listSales),
		view("/api/centre", s.getChain),
		view("/api/centre/orders", s.listBoxOrders),

		access.ForLimited(act(http.MethodPost, "/api/tickets", s.postTicket)),
		access.ForLimited(act(http.MethodPost, "/api/runs", s.startRun)),
		act(http.MethodPost, "/api/runs/cancel", s.actOnManyRuns(runs.RunCancel)),
		act(http.MethodPost, "/api/runs/continue", s.actOnManyRuns(runs.RunContinue)),
		act(http.MethodPost, "/api/runs/dismiss", s.actOnManyRuns(runs.RunDismiss)),
		act(http.MethodPost, "/api/runs/refresh", s.actOnManyRuns(runs.RunRefresh)),
		act(http.MethodPost, "/api/runs/rerun", s.rerun),
		access.ForLimited(act(http.MethodPost, "/api/runs/:id/cancel", s.cancelRun)),
		act(http.MethodPost, "/api/runs/:id/continue", s.actOnRun(runs.RunContinue)),
		act(http.MethodPost, "/api/runs/:id/dismiss", s.actOnRun(runs.RunDismiss)),
		act(http.MethodPost, "/api/runs/:id/end", s.actOnRun(runs.RunEnd)),
		act(http.MethodPost, "/api/runs/:id/refresh", s.actOnRun(runs.RunRefresh)),
		act(http.MethodPost, "/api/runs/:id/supply", s.supplyResult),
		access.ForLimited(act(http.MethodPost, "/api/runs/:id/signal", s.signalRun)),
		act(http.MethodPut, "/api/customers/:id/credit", s.putCredit),
		act(http.MethodPut, "/api/customers/:id/account", s.putAccount),
		act(http.MethodPost, "/api/customers/:id/payments", s.postEntry(shop.EntryPayment)),
		act(http.MethodPost, "/api/customers/:id/payments/undo", s.undoPayment),
		act(http.MethodPost, "/api/customers/:id/charges", s.postEntry(shop.EntryCharge)),
		act(http.MethodPut, "/api/credit", s.putBook),
		act(http.MethodPost, "/api/targets/:id/pause", s.pauseTarget),
		act(http.MethodPost, "/api/targets/:id/resume", s.resumeTarget),
		act(http.MethodPost, "/api/deliveries/retry", s.retryDeliveries),
		act(http.MethodPost, "/api/deliveries/close", s.closeDeliveries),
		act(http.MethodPost, "/api/deliveries/:id/retry", s.retryDelivery),
		act(http.MethodPost, "/api/differences/dismiss-all", s.dismissListed),
		act(http.MethodPost, "/api/differences/:id/dismiss", s.dismissDifference),
		act(http.MethodPost, "/api/differences/:id/enter", s.enterDifference),
		act(http.MethodPost, "/api/orders/decide", s.decideOrders),
		act(http.MethodPost, "/api/orders/:id/refunds", s.postRefund),
		act(http.MethodPost, "/api/orders/:id/refunds/undo", s.undoRefund),
		act(http.MethodPost, "/api/orders/:id/acts", s.postMoneyAct),
		act(http.MethodPost, "/api/relay/run", s.runRelay),
		act(http.MethodPost, "/api/relay/pause", s.pauseRelay),
		act(http.MethodPost, "/api/relay/resume", s.resumeRelay),
	}
	all = append(all, s.ticketActRoutes()...)
	return append(all, s.tillRoutes()...)
}

// tillRoutes are the addresses of the till and its articles. The till's pages use no others.
func (s *Service) tillRoutes() []access.Route {
	get, post, put := http.MethodGet, http.MethodPost, http.MethodPut
	return []access.Route{
		{Method: get, Path: "/api/till", Level: access.TillView, Handler: s.getTill},
		{Method: get, Path: "/api/till/tiles", Level: access.TillView, Handler: s.listTiles},
		{Method: get, Path: "/api/till/journal", Level: access.TillView, Handler: s.listJournal},
		{Method: get, Path: "/api/till/journal/:id", Level: access.TillView, Handler: s.getJournalEntry},
		{Method: get, Path: "/api/articles", Level: access.TillView, Handler: s.listArticles},
		{Method: get, Path: "/api/articles/:id", Level: access.TillView, Handler: s.getArticle},
		{Method: get, Path: "/api/articles/:id/stock", Level: access.View, Handler: s.listStockMoves},
		{Method: get, Path: "/api/articles/:id/costs", Level: access.View, Handler: s.listCosts},
		{Method: get, Path: "/api/stock/value", Level: access.View, Handler: s.getStockValue},
		{Method: get, Path: "/api/stock/losses", Level: access.View, Handler: s.listLosses},
		{Method: get, Path: "/api/unmatched-lines", Level: access.View, Handler: s.listUnmatched},

		{Method: get, Path: "/api/till/staff", Level: access.TillView, Handler: s.listPINHolders},
		{Method: post, Path: "/api/till/switch", Level: access.Till, Handler: s.postSwitch},
		{Method: post, Path: "/api/till/approvals", Level: access.Till, Handler: s.postApproval},
		{Method: get, Path: "/api/till/rights", Level: access.View, Handler: s.listRights},
		{Method: put, Path: "/api/till/rights", Level: access.Operate, Handler: s.putRights},

		// The searches respond with one short page, and tell a cashier nothing of tickets, gateways or the shop's totals.
		{Method: get, Path: "/api/till/customers", Level: access.TillView, Handler: s.findTillCustomers},
		{Method: get, Path: "/api/till/sales", Level: access.TillView, Handler: s.findTillSales},

		{Method: post, Path: "/api/till/sales", Level: access.Till, Handler: s.postSale},
		{Method: post, Path: "/api/till/returns", Level: access.Till, Handler: s.postReturn},
		{Method: post, Path: "/api/till/deliveries", Level: access.Till, Handler: s.postGoods},
		{Method: post, Path: "/api/till/payments", Level: access.Till, Handler: s.postDebtPayment},
		{Method: post, Path: "/api/till/drawer", Level: access.Till, Handler: s.postCash},
		{Method: post, Path: "/api/till/voids", Level: access.Till, Handler: s.postVoid},
		{Method: post, Path: "/api/till/customers", Level: access.Till, Handler: s.postTillCustomer},

		{Method: get, Path: "/api/till/printer", Level: access.TillView, Handler: s.getTillPrinter},
		{Method: get, Path: "/api/till/print-jobs/:id", Level: access.TillView, Handler: s.getPrintJob},
		{Method: post, Path: "/api/till/print-jobs", Level: access.Till, Handler: s.postPrintJob},

		{Method: put, Path: "/api/till", Level: access.Operate, Handler: s.putTill},
		{Method: post, Path: "/api/till/corrections", Level: access.Operate, Handler: s.postCorrection},
		{Method: put, Path: "/api/till/new-customers", Level: access.Operate, Handler: s.putNewCustomerLimit},
		{Method: put, Path: "/api/articles/:id", Level: access.Operate, Handler: s.putArticle},
		{Method: post, Path: "/api/articles/:id/stock", Level: access.Operate, Handler: s.postStockMove},
		{Method: post, Path: "/api/articles/:id/corrections", Level: access.Operate, Handler: s.postStockCorrection},
		{Method: put, Path: "/api/unmatched-lines/:id", Level: access.Operate, Handler: s.matchLine},
	}
}

// ReportRoute is where boxes report to their centre. The server mounts it with the webhooks.
func (s *Service) ReportRoute() access.Route {
	return access.Route{Method: http.MethodPost, Path: centre.ReportsPath, Level: access.Webhook, Handler: s.postReport}
}
