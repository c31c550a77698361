package winapp

import (
	"context"
	"fmt"
	"io"
	"time"

	"comanda/handlers/ops/systemd"
)

// The limits are those of the systemd unit.
const (
	pendingLimit    = 90 * time.Second // for a start or a stop, unless the server asks for more
	watchdogLimit   = 60 * time.Second
	checkpointEvery = 2 * time.Second
)

// supervisor runs the service's server, reports its state, and gives it up if it hangs. Windows has no watchdog of its own.
type supervisor struct {
	service service
	serve   Server
	log     io.Writer
	report  func(now state, checkpoint uint32)
}

// run serves until ctx ends. restart says that the server has failed in a way that another start may fix.
func (s supervisor) run(ctx context.Context) (code int, restart bool) {
	notices := make(chan string)
	ready := make(chan struct{}, 1)
	ended := make(chan int, 1)
	s.report(startPending, 1)
	go func() {
		code, _ := s.serve(ctx, Run{
			DB:      s.service.shop.db,
			Log:     s.log,
			Manager: systemd.InProcess(watchdogLimit, func(notice string) { notices <- notice }),
			Ready: func(address string) {
				if err := writeAddress(s.service.addressFile(), address); err != nil {
					fmt.Fprintln(s.log, "comanda: a double click will not find the service:", err)
				}
				ready <- struct{}{}
			},
		})
		ended <- code
	}()
	code = s.watch(ctx.Done(), ready, notices, ended)
	wrongSetting := code == exitUsage || code == exitConfig
	return code, code != 0 && !wrongSetting && ctx.Err() == nil
}

// watch counts ticks instead of reading a clock, so that the time for which the PC sleeps does not count as a hang.
func (s supervisor) watch(stop, ready <-chan struct{}, notices <-chan string, ended <-chan int) (code int) {
	ticker := time.NewTicker(checkpointEvery)
	defer ticker.Stop()
	now := startPending
	checkpoint := uint32(1)
	for left := pendingLimit; left > 0; {
		select {
		case code := <-ended:
			return code
		case <-ready:
			if now == startPending {
				now = running
				left = watchdogLimit
				s.report(running, 0)
			}
		case <-stop:
			stop = nil
			now = stopPending
			left = max(left, pendingLimit)
			s.report(stopPending, checkpoint)
		case notice := <-notices:
			left = max(left, systemd.TimeAsked(notice, watchdogLimit))
		case <-ticker.C:
			left -= checkpointEvery
			if now != running {
				checkpoint++
				s.report(now, checkpoint)
			}
		}
	}
	s.logHang()
	return exitFailed
}

// logHang does not wait long, since the disk may be what hangs.
func (s supervisor) logHang() {
	written := make(chan struct{})
	go func() {
		defer close(written)
		fmt.Fprintln(s.log, "comanda: the server hangs, so the service ends")
	}()
	select {
	case <-written:
	case <-time.After(time.Second):
	}
}
