package cli

import (
	"bufio"
	"bytes"
	"fmt"

	"comanda/handlers/till/articlelist"
)

// articlesJSON prints a plan as json does, but streams its changes. The document of a long list has over 100 MB, and
// encoding/json would hold several copies of it.
func (s *session) articlesJSON(plan articlelist.Plan) error {
	changes := plan.Changes
	if changes.Len() == 0 {
		return s.json(plan)
	}
	plan.Changes = articlelist.Changes{}
	frame, err := s.jsonText(plan, "")
	if err != nil {
		return err
	}
	head, tail, _ := bytes.Cut(frame, []byte("[]")) // the changes are the first member

	const indent = "    "
	out := bufio.NewWriterSize(s.program.Stdout, blockBytes) // it keeps an error for Flush
	fmt.Fprintf(out, "%s[", head)
	separator := ""
	for change := range changes.All() {
		text, err := s.jsonText(change.ForJSON(), indent)
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "%s\n%s%s", separator, indent, bytes.TrimSuffix(text, []byte("\n")))
		separator = ","
	}
	fmt.Fprintf(out, "\n  ]%s", tail)
	if err := out.Flush(); err != nil {
		return fmt.Errorf("the answer can't be written: %w", err)
	}
	return nil
}
