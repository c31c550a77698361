package winapp

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The service may write to the whole of its shop's folder, so that folder must have no other use.

// sharedFolder matches a drive, a profile and the standard folders of any user. On disk their names are English in every
// language of Windows, except under OneDrive.
var sharedFolder = regexp.MustCompile(`(?i)(^[a-z]:(\\users(\\[^\\]+)?|\\programdata)?|\\appdata(\\[^\\]+)?|\\onedrive[^\\]*|` +
	`\\(desktop|documents|downloads|music|pictures|videos|temp|startup|escritorio|documentos|descargas))\\?$`)

// isWithin reports whether a clean path of Windows is a folder or lies below it.
func isWithin(path, folder string) bool {
	prefix := func(path string) string {
		return strings.ToLower(strings.TrimSuffix(strings.ReplaceAll(path, "/", `\`), `\`)) + `\`
	}
	return strings.HasPrefix(prefix(path), prefix(folder))
}

const moveAdvice = "move the shop's files to a folder of their own, and name the database with --db"

// checkPlace judges a folder by its real path. system are the folders of Windows and of installed programs.
func checkPlace(folder string, system []string) error {
	if sharedFolder.MatchString(folder) {
		return fmt.Errorf("the service would get access to all of %s: %s", folder, moveAdvice)
	}
	for _, programs := range system {
		if isWithin(folder, programs) || isWithin(programs, folder) {
			return fmt.Errorf("the service must not write to %s, which holds programs: %s", programs, moveAdvice)
		}
	}
	return nil
}

// checkContents refuses a folder with a subfolder that is not the shop's. named are the paths in the shop's settings.
func checkContents(s shop, named []string) error {
	entries, err := os.ReadDir(s.folder())
	if err != nil {
		return err
	}
	stem := strings.ToLower(filepath.Base(s.stem()))
	for _, entry := range entries {
		name := strings.ToLower(entry.Name())
		path := filepath.Join(s.folder(), entry.Name())
		isOurs := name == "backups" || strings.HasPrefix(name, stem+".") || strings.HasPrefix(name, ".comanda")
		isNamed := slices.ContainsFunc(named, func(one string) bool { return isWithin(one, path) })
		if entry.IsDir() && !isOurs && !isNamed {
			return fmt.Errorf("the service would also get access to %s: move that folder away, or %s", path, moveAdvice)
		}
	}
	return nil
}
