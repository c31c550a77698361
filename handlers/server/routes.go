package server

import (
	"net/http"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
)

// routes lists every address of the server with its access level, those of the API and the console included. Any other is 404.
func (s *Server) routes() []access.Route {
	view := func(path string, h echo.HandlerFunc) access.Route {
		return access.Route{Method: http.MethodGet, Path: path, Level: access.View, Handler: h}
	}
	// A stand-in waits for the code too. A monitor must hear why, and not that the shop was never set up.
	health := func(path string, h echo.HandlerFunc) access.Route {
		return access.Route{Method: http.MethodGet, Path: path, Level: access.Open, Handler: h, BeforeCode: s.hasStandIn()}
	}
	all := append(s.webhookRoutes(),
		health("/healthz", s.getHealth),
		health("/readyz", s.getReady),

		access.ForLimited(view("/openapi.json", s.getOpenAPI)),
		view("/schemas/order.json", s.getOrderSchema),
	)
	all = append(all, s.api.Routes()...)
	if s.opt.Metrics != nil {
		all = append(all, access.Route{Method: http.MethodGet, Path: "/metrics", Level: access.Metrics, Handler: echo.WrapHandler(s.opt.Metrics)})
	}
	if s.opt.Console != nil {
		all = append(all, view("/problems/:id", s.getProblem))
		all = append(all, s.opt.Console.Routes(s.gate)...)
	}
	return all
}

// mount puts the routes up. echo lets an id that ends a route run over slashes; with something after it the id ends
// at one.
func (s *Server) mount() {
	s.gate.Mount(s.echo, s.routes())
	s.gate.Mount(s.webhooks, s.webhookRoutes())
	for _, below := range []string{"/api/orders/:id/*", "/api/tickets/:id/*", "/api/runs/:id/*", "/api/deliveries/:id/*", "/orders/:id/*", "/tickets/:id/*", "/targets/:id/*"} {
		s.echo.RouteNotFound(below, echo.NotFoundHandler)
	}
}

// webhookRoutes are the addresses of the senders and boxes; the webhook address has no others.
func (s *Server) webhookRoutes() (all []access.Route) {
	for _, g := range s.intakes {
		take := s.postOrder(g)
		if g.source != nil {
			take = s.postDelivery(g)
		}
		if g.sender.Name == "" && s.opt.NoOrders {
			take = refuseOrder
		}
		all = append(all, access.Route{Method: http.MethodPost, Path: g.path(), Level: access.Webhook, Handler: take})
	}
	return append(all, s.api.ReportRoute())
}
