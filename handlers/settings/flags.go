package settings

import (
	"errors"
	"time"

	"comanda/handlers/config"
)

type relayFlags struct {
	Schedule string        `default:"@every 10s" placeholder:"SPEC" help:"How often the relay looks at the least: a cron spec or @every DURATION."`
	Batch    int           `default:"100" placeholder:"N" help:"Tickets in one claim, 1 to 10000."`
	Lease    time.Duration `default:"2m" placeholder:"DURATION" help:"How long a claim lasts, 100ms to 24h."`
	Workers  int           `default:"4" placeholder:"N" help:"Added effects that work in code and run at the same time, 1 to 256."`
	remoteFlags
	HomeConfig
}

// ServeFlags are the flags of `comanda serve`, without --db and --config. Call AddTargets before they are parsed.
type ServeFlags struct {
	Addr string `default:"127.0.0.1:8080" placeholder:"HOST:PORT" help:"Where to listen."`
	wireFlags
	relayFlags
	Credit  creditFlags  `embed:"" prefix:"credit-" group:"Credit"`
	Webhook webhookFlags `embed:"" prefix:"webhook-" group:"Webhooks"`
	Backup  BackupConfig `embed:"" prefix:"backup-" group:"Backups"`
	sourceFlag
	originFlags
	NoRelay           bool   `help:"Take orders only; another process carries them out."`
	Zone              string `placeholder:"ZONE" help:"The shop's time zone in the console, such as America/Mexico_City; the machine's if not given."`
	AdminPasswordFile string `group:"Operators" placeholder:"FILE" help:"The password of the account admin, which may act: given to it at the start and whenever the file changes. Without it accounts are made by comanda passwd."`
	RequireLogin      bool   `group:"Operators" help:"Ask for a login or a token at this machine too: for a forwarder here that says nothing of itself."`
	Insecure          bool   `group:"Operators" help:"Listen on other than the loopback address without an account: orders are taken there, and the console stays closed."`
	logFlags
}

// RelayFlags are the same of `comanda relay`.
type RelayFlags struct {
	relayFlags
	logFlags
}

// Checked is the meaning of the flags and of the file, which may be nil, with all their faults. No file but those that
// they name is opened.
func (f *ServeFlags) Checked(db string, file *config.File) (ServeConfig, error) {
	c := ServeConfig{
		DB: db, Addr: f.Addr, Schedule: f.Schedule, Batch: f.Batch, Lease: f.Lease, Workers: f.Workers,
		NoRelay: f.NoRelay, Insecure: f.Insecure, RequireLogin: f.RequireLogin, AdminPasswordFile: f.AdminPasswordFile,
		Log: f.logFlags.config(), Home: f.HomeConfig,
	}
	var wrong [9]error
	wrong[0] = f.check()
	c.Zone, wrong[1] = ReadZone(f.Zone)
	c.TLS, wrong[2] = f.TLSFlags.Files()
	c.Hosts, wrong[3] = f.hosts()
	c.Remote, wrong[4] = f.remoteFlags.config(file, f.Lease)
	c.Credit, wrong[5] = f.Credit.config()
	c.Webhooks, wrong[6] = f.webhooks()
	wrong[7] = c.addFile(file)
	c.Backup, wrong[8] = f.Backup.checked()
	return c, errors.Join(append(wrong[:], checkDatabase(db, f.HomeConfig, f.Backup))...)
}

// Checked is the meaning of the flags and of the file, which may be nil.
func (f *RelayFlags) Checked(db string, file *config.File) (RelayConfig, error) {
	if err := errors.Join(f.check(), checkDatabase(db, f.HomeConfig, BackupConfig{})); err != nil {
		return RelayConfig{}, err
	}
	remote, err := f.remoteFlags.config(file, f.Lease)
	return RelayConfig{
		DB: db, Schedule: f.Schedule, Batch: f.Batch, Lease: f.Lease, Workers: f.Workers, Remote: remote, Home: f.HomeConfig, Log: f.logFlags.config(),
	}, err
}
