package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"comanda/handlers/settings"
	"comanda/handlers/text/strictjson"
	"comanda/handlers/text/textfile"
	"comanda/schema/workflow"
)

type inputFlag struct {
	Input string `env:"-" default:"{}" placeholder:"JSON" help:"The run's input, or @FILE to read it from a file."`
}

func (f inputFlag) input() (string, error) {
	path, isFile := strings.CutPrefix(f.Input, "@")
	if isFile {
		text, err := readJSONFile(path, workflow.MaxPayload)
		if err != nil {
			return "", settings.Usage(fmt.Errorf("--input: %w", err))
		}
		return text, nil
	}
	const example = `--input must be JSON of at most 1 MiB, such as '{"total": 80}', or @FILE`
	text := strings.TrimPrefix(f.Input, textfile.BOM)
	if len(text) > workflow.MaxPayload {
		return "", settings.Usage(errors.New(example))
	}
	if err := strictjson.CheckSyntax(text); err != nil {
		return "", settings.Usage(fmt.Errorf("%s; it %w", example, err))
	}
	return text, nil
}

// readJSONFile returns the one value of a file, which may have a byte-order mark or be UTF-16.
func readJSONFile(path string, mostBytes int) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, int64(mostBytes)+1))
	if err != nil {
		return "", err
	}
	if len(content) > mostBytes {
		return "", fmt.Errorf("%s is larger than %d MiB", path, mostBytes>>20)
	}
	text := string(textfile.Decode(content))
	if err := strictjson.CheckSyntax(text); err != nil {
		return "", fmt.Errorf("%s %w", path, err)
	}
	return strings.TrimSpace(text), nil
}
