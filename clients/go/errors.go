package reeve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Error is an error response from the API. A handler can return one to control retries: Again "never" prevents
// further attempts, and TryAfterMs delays the next one.
type Error struct {
	Code, Detail, Again string
	Status              int
	TryAfterMs          int64
	Advice              string
	Outcome             string        // The outcome of the task, if the error is that it has finished.
	RetryAfter          time.Duration `json:"-"` // From the Retry-After header.
	cause               error
	isUnstorable        bool // Its Code is the same for every kind of value, so the message omits it.
}

func (e *Error) Error() string {
	if e.isUnstorable {
		return e.Detail
	}
	return strings.TrimSpace(e.Code + " " + e.Detail + " " + e.Advice)
}

// Unwrap returns the error of the context that ended a call.
func (e *Error) Unwrap() error { return e.cause }

// RetryAfter is an error that a handler returns to run the task again later, without using up a retry. Without a
// Delay or a Header, the task's backoff applies.
type RetryAfter struct {
	Delay  time.Duration
	Header string // The value of a Retry-After header. It replaces Delay.
	Key    string // One of the task's keys, or its family, to pause for as long.
}

func (r *RetryAfter) Error() string { return "the handler asked to run again later" }

func (r *RetryAfter) addTo(end map[string]any) {
	end["again"] = "later"
	if r.Delay > 0 {
		end["tryAfterMs"] = r.Delay.Milliseconds()
	}
	if r.Header != "" {
		end["retryAfter"] = truncate(r.Header, 200)
	}
	if r.Key != "" {
		end["holdKey"] = truncate(r.Key, textBytesMax)
	}
}

// toError converts a console's problem details, or a proxy's page.
func toError(response *http.Response, received []byte, sentBytes int) *Error {
	apiErr := &Error{}
	_ = json.Unmarshal(received, apiErr) // A proxy's error page is not JSON. Its status is enough.
	apiErr.Status = response.StatusCode
	if apiErr.Status == 413 && apiErr.Code != "too_large" {
		apiErr.Code, apiErr.Advice = "too_large", proxyAdvice
		apiErr.Detail = fmt.Sprintf("A proxy refused a request of %d bytes with HTTP 413.", sentBytes)
	} else if apiErr.Detail == "" {
		apiErr.Detail = "HTTP " + response.Status
	}
	if seconds, err := strconv.Atoi(response.Header.Get("Retry-After")); err == nil {
		apiErr.RetryAfter = time.Duration(seconds) * time.Second
	}
	return apiErr
}

// asError returns the API error in err, or an empty one.
func asError(err error) *Error {
	apiErr := &Error{}
	errors.As(err, &apiErr)
	return apiErr
}

func isPermanent(err error) bool {
	status := asError(err).Status
	return status >= 400 && status < 500 && status != 408 && status != 429
}

func isFull(err error) bool {
	return asError(err).Code == "queue_full" || asError(err).Code == "coordinator_full"
}

// isRefusal reports whether a request failed because of its content.
func isRefusal(err error) bool {
	return asError(err).Code == "too_large" || asError(err).Code == "invalid_argument"
}

func isReset(err error) bool {
	for _, reset := range []error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE, net.ErrClosed} {
		if errors.Is(err, reset) {
			return true
		}
	}
	return false
}

// toInterrupted explains a call whose context has ended. It keeps the code of a console's last response.
func toInterrupted(ctx context.Context, last error, detail string) *Error {
	result := &Error{Code: "deadline_exceeded", Status: 504, Detail: detail, cause: ctx.Err()}
	if errors.Is(ctx.Err(), context.Canceled) {
		result.Code = "aborted"
	} else if apiErr := asError(last); apiErr.Code != "" {
		result.Code, result.Status = apiErr.Code, apiErr.Status
	}
	return result
}
