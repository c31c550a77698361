package app

import (
	"context"
	"crypto/tls"
	"net/http"
	"time"

	"comanda/handlers/access/certificate"
	"comanda/handlers/ops/recovery"
	"comanda/handlers/server/httpserver"
	"comanda/handlers/settings"
)

// Reading every page of a large, damaged file takes minutes. Meanwhile a browser must not be refused, and the service
// manager must not give the start up.

// startFirst is the first start of a process.
func (h *host) startFirst(ctx context.Context, c settings.ServeConfig) (*Appliance, error) {
	if h.env.isReady { // so the service manager's watchdog runs already
		defer h.env.service().KeepFed()()
	}
	if restores(c) && recovery.Managed(c) {
		h.listenEarly(c)
	}
	return h.start(ctx, c, nil)
}

// listenEarly has the board hold requests, and answer those that wait too long, as it does between two starts. It leaves a
// port that is taken, or a wrong certificate, for the start to report.
func (h *host) listenEarly(c settings.ServeConfig) {
	speak, err := tlsOf(c.TLS.Cert, c.TLS.Key)
	if err != nil {
		return
	}
	endpoints, err := h.board.Open(c.Addresses(), speak != nil)
	if err != nil {
		return
	}
	var servers []*http.Server
	for range endpoints {
		servers = append(servers, httpserver.New(nil, h.env.logger(c.Log)))
	}
	h.board.Connect(servers, speak)
}

// tlsOf is nil without a certificate.
func tlsOf(certFile, keyFile string) (*tls.Config, error) {
	if certFile == "" {
		return nil, nil
	}
	pair, err := certificate.Open(certFile, keyFile)
	if err != nil {
		return nil, err
	}
	return pair.Config(), nil
}

// quietCheck is how long a check of the file may take before it is told.
const quietCheck = 2 * time.Second

// tellOfLongCheck tells the log of a long check, and asks the service manager for time, until done is called.
func (h *host) tellOfLongCheck(c settings.ServeConfig) (done func()) {
	progress, ended := h.env.service().Starting(h.env.logger(c.Log))
	slow := time.AfterFunc(quietCheck, func() { progress("checking the file") })
	return func() {
		slow.Stop()
		ended()
	}
}
