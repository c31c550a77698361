package winapp

import (
	"context"
	"errors"
	"fmt"
	"time"
	"unicode/utf16"
	"unsafe"

	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/svc"
	"golang.org/x/sys/windows/svc/mgr"

	"comanda/store/wake"
)

// serviceAccount is a virtual account: it has no password, and no rights beyond those of any user.
const serviceAccount = `NT SERVICE\` + serviceName

// controlManager is the service control manager of this PC.
type controlManager struct{}

// withHandle opens the service with no more than the given access. Package mgr asks for all, which takes an administrator.
func withHandle(access uint32, do func(*mgr.Service) error) error {
	database, err := windows.OpenSCManager(nil, nil, windows.SC_MANAGER_CONNECT)
	if err != nil {
		return err
	}
	defer windows.CloseServiceHandle(database)
	handle, err := windows.OpenService(database, windows.StringToUTF16Ptr(serviceName), access)
	if err != nil {
		return err
	}
	defer windows.CloseServiceHandle(handle)
	return do(&mgr.Service{Name: serviceName, Handle: handle})
}

func (controlManager) query() (found *service, err error) {
	err = withHandle(windows.SERVICE_QUERY_CONFIG|windows.SERVICE_QUERY_STATUS, func(s *mgr.Service) error {
		line, err := commandLineOf(s)
		if err != nil {
			return err
		}
		words, err := windows.DecomposeCommandLine(line)
		if err != nil {
			return err
		}
		found = serviceOf(words)
		if found == nil {
			return fmt.Errorf("it was installed by other means, and runs %s: use it as it is, or remove it by the same means", line)
		}
		status, err := s.Query()
		found.state = state(status.State)
		return err
	})
	if errors.Is(err, windows.ERROR_SERVICE_DOES_NOT_EXIST) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("look up the service %s: %w", serviceName, err)
	}
	return found, nil
}

func commandLineOf(s *mgr.Service) (string, error) {
	buffer := make([]byte, 8<<10) // the documented maximum
	config := (*windows.QUERY_SERVICE_CONFIG)(unsafe.Pointer(&buffer[0]))
	var needed uint32
	if err := windows.QueryServiceConfig(s.Handle, config, uint32(len(buffer)), &needed); err != nil {
		return "", err
	}
	return windows.UTF16PtrToString(config.BinaryPathName), nil
}

func (controlManager) start() error {
	err := withHandle(windows.SERVICE_START, func(s *mgr.Service) error { return s.Start(attendedStart) })
	// The state and the log tell more of a process that has ended at once.
	if errors.Is(err, windows.ERROR_SERVICE_ALREADY_RUNNING) || errors.Is(err, windows.ERROR_PROCESS_ABORTED) {
		return nil
	}
	return err
}

// stopService returns when the service has stopped. One that is starting takes no request, and is asked once it runs.
func stopService(ctx context.Context) error {
	return withHandle(windows.SERVICE_STOP|windows.SERVICE_QUERY_STATUS, func(s *mgr.Service) error {
		for {
			status, err := s.Query()
			if err != nil {
				return err
			}
			if status.State == svc.Stopped {
				return nil
			}
			if status.State == svc.Running {
				_, err = s.Control(svc.Stop)
			}
			changedMeanwhile := errors.Is(err, windows.ERROR_SERVICE_NOT_ACTIVE) || errors.Is(err, windows.ERROR_SERVICE_CANNOT_ACCEPT_CTRL)
			if err != nil && !changedMeanwhile {
				return fmt.Errorf("stop the service: %w", err)
			}
			if err := wake.Sleep(ctx, pollEvery); err != nil {
				return err
			}
		}
	})
}

// register creates the service, or updates the one that exists.
func register(s service) error {
	database, err := mgr.Connect()
	if err != nil {
		return err
	}
	defer database.Disconnect()
	name := windows.StringToUTF16Ptr(serviceName)
	line := windows.StringToUTF16Ptr(s.commandLine())
	account := windows.StringToUTF16Ptr(serviceAccount)
	const kind, atBoot, logged = windows.SERVICE_WIN32_OWN_PROCESS, windows.SERVICE_AUTO_START, windows.SERVICE_ERROR_NORMAL
	handle, err := windows.CreateService(database.Handle, name, name, windows.SERVICE_QUERY_STATUS, kind, atBoot, logged, line, nil, nil, nil, account, nil)
	if err == nil {
		err = windows.CloseServiceHandle(handle)
	} else if errors.Is(err, windows.ERROR_SERVICE_EXISTS) {
		err = withHandle(windows.SERVICE_CHANGE_CONFIG, func(s *mgr.Service) error {
			return windows.ChangeServiceConfig(s.Handle, kind, atBoot, logged, line, nil, nil, nil, account, nil, nil)
		})
	}
	if errors.Is(err, windows.ERROR_SERVICE_MARKED_FOR_DELETE) {
		return errors.New("the old service is still being removed: close the windows Services and Task Manager, or restart the PC")
	}
	if err != nil {
		return fmt.Errorf("register the service: %w", err)
	}
	return withHandle(windows.SERVICE_ALL_ACCESS, configure)
}

// serviceACL is Windows' default, with the right to start (RP) for the users at the PC (IU). A double click needs that.
const serviceACL = "D:(A;;CCLCSWRPWPDTLOCRRC;;;SY)(A;;CCDCLCSWRPWPDTLOCRSDRCWDWO;;;BA)(A;;CCLCSWRPLOCRRC;;;IU)(A;;CCLCSWLOCRRC;;;SU)"

func configure(s *mgr.Service) error {
	// A service has SeImpersonatePrivilege unless it lists its privileges. This one lets it pass folders that it can't list.
	privileges := utf16.Encode([]rune("SeChangeNotifyPrivilege\x00\x00"))
	restarts := []mgr.RecoveryAction{{Type: mgr.ServiceRestart, Delay: 5 * time.Second}} // the last action is repeated
	const forgetFailuresAfter = 24 * 60 * 60                                             // seconds
	return errors.Join(
		setOption(s, windows.SERVICE_CONFIG_DESCRIPTION, windows.StringToUTF16Ptr("Runs the shop's till and carries out its orders.")),
		setOption(s, windows.SERVICE_CONFIG_REQUIRED_PRIVILEGES_INFO, &privileges[0]),
		setOption(s, windows.SERVICE_CONFIG_PRESHUTDOWN_INFO, uint32(pendingLimit.Milliseconds())),
		setOption(s, windows.SERVICE_CONFIG_SERVICE_SID_INFO, uint32(windows.SERVICE_SID_TYPE_UNRESTRICTED)),
		s.SetRecoveryActions(restarts, forgetFailuresAfter),
		allowStart(s),
	)
}

// setOption sets an option whose structure has one field.
func setOption[T any](s *mgr.Service, level uint32, field T) error {
	err := windows.ChangeServiceConfig2(s.Handle, level, (*byte)(unsafe.Pointer(&field)))
	if errors.Is(err, windows.ERROR_INVALID_LEVEL) { // Wine, which has no accounts to restrict; Windows knows them all since Vista
		return nil
	}
	if err != nil {
		return fmt.Errorf("set the service's option %d: %w", level, err)
	}
	return nil
}

func allowStart(s *mgr.Service) error {
	descriptor, err := windows.SecurityDescriptorFromString(serviceACL)
	if err != nil {
		return err
	}
	acl, _, err := descriptor.DACL()
	if err != nil {
		return err
	}
	return windows.SetSecurityInfo(s.Handle, windows.SE_SERVICE, windows.DACL_SECURITY_INFORMATION, nil, nil, acl, nil)
}

func unregister() error {
	err := withHandle(windows.DELETE, (*mgr.Service).Delete)
	if errors.Is(err, windows.ERROR_SERVICE_DOES_NOT_EXIST) || errors.Is(err, windows.ERROR_SERVICE_MARKED_FOR_DELETE) {
		return nil
	}
	return err
}
