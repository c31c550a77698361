package app

import (
	"context"
	"net"
	"slices"
	"time"

	"comanda/handlers/ops/power"
	"comanda/handlers/server/endpoint"
	"comanda/handlers/shop/uses"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// powerServices are those of a server that owns its process on Windows.
func (a *Appliance) powerServices() []func(context.Context) {
	if a.server == nil || a.env.machine == nil {
		return nil
	}
	machine, err := a.env.machine()
	if err != nil {
		a.log.Warn("Windows may suspend without a backup before it", "error", err)
	}
	if machine == nil {
		return nil
	}
	return []func(context.Context){
		func(ctx context.Context) { machine.Serve(ctx, a.backUpAtSuspend, a.uploadAtSuspend) },
		func(ctx context.Context) { a.keepAwake(ctx, machine) },
	}
}

// backUpAtSuspend has no deadline, since a backup that the suspend interrupts goes on after the resume.
func (a *Appliance) backUpAtSuspend(ctx context.Context) {
	if !a.keepsWholeBackups() {
		return
	}
	a.log.Info("the machine suspends or a user logs off, so comanda backs up as at a stop")
	a.server.keeper.ExpectSleep()
	a.saveToStick(ctx)
}

func (a *Appliance) uploadAtSuspend(ctx context.Context) {
	if a.keepsWholeBackups() {
		a.server.uploader.Finish(ctx)
	}
}

// keepAwake begins once the box is a counter, or serves other devices. Their requests don't count as activity for Windows.
func (a *Appliance) keepAwake(ctx context.Context, machine *power.Machine) {
	servesOthers := slices.ContainsFunc(a.server.endpoints, func(e endpoint.Endpoint) bool {
		address, isTCP := e.Addr().(*net.TCPAddr)
		return isTCP && !address.IP.IsLoopback()
	})
	for !servesOthers && !a.isCounter(ctx) {
		wake.Sleep(ctx, time.Minute)
		if ctx.Err() != nil {
			return
		}
	}
	a.log.Info("this PC is kept from sleeping while it is idle")
	if err := machine.KeepAwake(ctx); err != nil {
		a.log.Warn("this PC may sleep after all: set its sleep to Never", "error", err)
	}
}

func (a *Appliance) isCounter(ctx context.Context) bool {
	var used uses.Set
	_ = a.db.View(ctx, func(tx *outbox.Tx) (err error) { // the caller asks again
		used, err = uses.Read(tx, a.effects.LedgerTypes())
		return err
	})
	return used.Counter
}
