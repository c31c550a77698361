package cli

import (
	"bufio"
	"fmt"
	"os"
	"strings"

	"golang.org/x/term"
)

// canAsk reports whether the standard input is a terminal.
func (s *session) canAsk() bool {
	input, isFile := s.program.Stdin.(*os.File)
	return isFile && term.IsTerminal(int(input.Fd()))
}

// agrees asks a question at the terminal, and reports whether the answer is yes.
func (s *session) agrees(question string) bool {
	fmt.Fprintf(s.program.Stderr, "%s [y/N] ", question)
	typed := make(chan string, 1)
	go func() { // Ctrl-C does not end a read
		line, _ := bufio.NewReader(s.program.Stdin).ReadString('\n') // the end of the input is a no
		typed <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case answer := <-typed:
		return answer == "y" || answer == "yes"
	case <-s.ctx.Done():
		return false
	}
}
