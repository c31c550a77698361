package cli

import (
	"fmt"
	"slices"

	"comanda/handlers/ops/recovery"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings"
	"comanda/handlers/settings/cmdline"
)

type serveCmd struct {
	fileFlag
	settings.ServeFlags
}

type relayCmd struct {
	fileFlag
	settings.RelayFlags
}

func (c *serveCmd) Run(s *session) error {
	if interrupted, err := whole.Finish(s.ctx, c.DB, s.program.Disk); err != nil {
		return err
	} else if interrupted {
		config, err := s.readAgain(s.ctx)
		if err != nil {
			return settings.Usage(err)
		}
		return callUntilStopped(s, s.program.Serve, config)
	}
	config, err := c.Checked(c.DB, s.file)
	if err != nil {
		return err
	}
	config.Remote.ShopOfFile = s.shopOfFile()
	config.Settings, config.Start = s.settings, &settings.Start{Line: s.commandLine(s.args)}
	if err := s.checkListeners(config); err != nil {
		return err
	}
	// A file that is gone or empty is no fault, so the server starts without its settings unless the database objects.
	path := cmdline.BesideFile(c.DB)
	if s.file != nil {
		path = s.file.Path
	}
	if unread := recovery.FindUnreadSettings(path); unread != nil {
		config.Warnings = append(config.Warnings, "the settings are missing or empty; "+unread.String())
	}
	return withBackupOfSettings(callUntilStopped(s, s.program.Serve, config), path)
}

// withBackupOfSettings adds to an error, if the settings at path can't be read, which backup has them.
func withBackupOfSettings(err error, path string) error {
	if err == nil {
		return nil
	}
	unread := recovery.FindUnreadSettings(path)
	if unread == nil {
		return err
	}
	return fmt.Errorf("%w; %s", err, unread)
}

// checkListeners leaves the check to the server where that may have a page for a loss, which takes the users along.
func (s *session) checkListeners(config settings.ServeConfig) error {
	err := config.CheckListeners(s.ctx)
	if err == nil {
		return nil
	}
	if recovery.Managed(config) || recovery.FindLoss(s.ctx, config.DB, config.Backup.Dir) != nil {
		return nil
	}
	return err
}

func (c *relayCmd) Run(s *session) error {
	config, err := c.Checked(c.DB, s.file)
	if err != nil {
		return err
	}
	config.Remote.ShopOfFile = s.shopOfFile()
	return callUntilStopped(s, s.program.Relay, config)
}

// shopOfFile reports whether comanda.toml names the shop, and no flag or variable does.
func (s *session) shopOfFile() bool {
	return slices.ContainsFunc(s.settings, func(one settings.Setting) bool {
		return one.Name == "--shop" && one.Value != "" && one.Origin != "--shop" && one.Origin != "COMANDA_SHOP"
	})
}
