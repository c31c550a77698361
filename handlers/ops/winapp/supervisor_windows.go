package winapp

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"golang.org/x/sys/windows/svc"

	"comanda/handlers/ops/power"
)

// runService returns the exit code of the service's process.
func runService(s service, console io.Writer, serve Server) int {
	h := handler{service: s, serve: serve, exit: make(chan int, 1)}
	go func() {
		if err := svc.Run(serviceName, h); err != nil {
			fmt.Fprintf(console, "comanda: only Windows starts the service in this way (%v): use `comanda service install`\n", err)
			h.exit <- exitUsage
			return
		}
		h.exit <- 0
	}()
	return <-h.exit
}

type handler struct {
	service service
	serve   Server
	exit    chan int
}

// attendedStart is the argument of a start for which an installation or a double click waits. They show its failure, and a
// restart, which can't be cancelled, would run into the rollback.
const attendedStart = "attended"

// Execute is svc.Handler. No argument reaches the server, since any user at the PC may give some.
func (h handler) Execute(args []string, requests <-chan svc.ChangeRequest, statuses chan<- svc.Status) (ownCode bool, exitCode uint32) {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	machine, _ := power.System() // the server logs the error
	go func() {
		for request := range requests { // Interrogate needs no report, since every change was reported
			if request.Cmd == svc.Stop || request.Cmd == svc.PreShutdown || request.Cmd == svc.Shutdown {
				stop()
			}
			machine.Control(request)
		}
	}()
	attended := slices.Contains(args, attendedStart)
	report := func(now state, checkpoint uint32) {
		status := svc.Status{State: svc.State(now), CheckPoint: checkpoint}
		if now == running {
			attended = false
			status.Accepts = svc.AcceptStop | svc.AcceptPreShutdown | svc.AcceptShutdown | power.ServiceControls
		} else {
			status.WaitHint = uint32(10 * checkpointEvery.Milliseconds())
		}
		statuses <- status
	}
	_ = os.Chdir(h.service.shop.folder()) // away from System32; the server says what is wrong with the folder
	code, restart := supervisor{service: h.service, serve: h.serve, log: newLog(h.service.shop.log()), report: report}.run(ctx)
	if restart && !attended {
		// Windows restarts a service whose process ends without reporting a stop, and returning would report one.
		h.exit <- code
		select {}
	}
	return true, uint32(code)
}
