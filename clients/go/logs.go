package reeve

import (
	"fmt"
	"io"
	"strings"
	"sync"
)

// Logf writes a line to the task's log, like log.Printf. The log is stored when the handler returns.
func (t *Task) Logf(format string, values ...any) {
	_, _ = fmt.Fprintln(&t.output, strings.TrimSuffix(fmt.Sprintf(format, values...), "\n"))
}

// LogWriter returns the task's log, for log.New, slog.NewTextHandler or the output of a command. Goroutines can share it.
func (t *Task) LogWriter() io.Writer { return &t.output }

// logTail keeps the end of a log.
type logTail struct {
	mu   sync.Mutex
	text []byte
	sent part // Counts the failed polls that have carried it.
}

func (l *logTail) Write(text []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.text = append(l.text, text...); len(l.text) > 2*logBytesMax {
		l.text = append([]byte{}, l.text[len(l.text)-logBytesMax:]...)
	}
	return len(text), nil
}

func (l *logTail) read() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := l.text
	if len(text) > logBytesMax {
		text = text[len(text)-logBytesMax:]
	}
	return strings.ToValidUTF8(string(text), "")
}

// dropIfAtFault empties a log that keeps its poll from getting through, so that the outcome can travel without it.
func (l *logTail) dropIfAtFault(err error, renewals int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.sent.size = len(l.text); l.sent.size == 0 || l.sent.blame(err, renewals) == nil {
		return false
	}
	l.text = nil
	return true
}
