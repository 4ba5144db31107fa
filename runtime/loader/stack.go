package loader

import "strings"

// MaxStack is the maximum length of Error.Stack in bytes.
const MaxStack = 16 << 10

// CleanStack applies Clean to every line of a stack trace. It drops empty lines, and the outermost
// frames beyond MaxStack bytes.
func CleanStack(stack string) string {
	var frames []string
	size := 0
	for line := range strings.Lines(stack) {
		if line = Clean(line); line == "" {
			continue
		}
		if size += len(line) + 1; size > MaxStack {
			break
		}
		frames = append(frames, line)
	}
	return strings.Join(frames, "\n")
}
