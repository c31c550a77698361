package settings

import (
	"errors"
	"time"

	"comanda/handlers/config"
)

type relayFlags struct {
	Schedule string        `default:"@every 10s" placeholder:"SPEC" help:"How often the relay checks for tickets when nothing wakes it: a cron spec, or @every DURATION."`
	Batch    int           `default:"100" placeholder:"N" help:"How many tickets a relay claims at once, 1 to 10000."`
	Lease    time.Duration `default:"2m" placeholder:"DURATION" help:"How long a claim lasts, 100ms to 24h."`
	Workers  int           `default:"4" placeholder:"N" help:"How many effects of your own Go code run at the same time, 1 to 256."`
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
	NoRelay           bool   `help:"Only take orders, and leave the tickets to a separate comanda relay."`
	Zone              string `placeholder:"ZONE" help:"The shop's time zone. Give a name such as America/Mexico_City. Without this flag it is the machine's."`
	AdminPasswordFile string `group:"Operators" placeholder:"FILE" help:"A file with the password of the login admin. It is read at the start and whenever it changes. Without it, make logins with comanda passwd."`
	RequireLogin      bool   `group:"Operators" help:"Require a login or a token from this machine too. Use it behind a local proxy that adds no forwarding header."`
	Insecure          bool   `group:"Operators" help:"Accept other machines although no login exists. They can send orders, but can't open the console."`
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
