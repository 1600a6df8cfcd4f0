// Package reeve is a Reeve worker for Go: a single file with no dependencies. Copy it into your module.
//
//	worker := reeve.Worker{
//		Client:   reeve.Connect("http://127.0.0.1:7338/#key=reeve_..."),
//		Handlers: map[string]reeve.Handler{"add": add},
//		Options:  map[string]any{"queues": []string{"go"}},
//	}
//	err := worker.Run(context.Background())
package reeve

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"sort"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	resultBytesMax = 32 * 1024 * 1024
	stateBytesMax  = resultBytesMax
	resendPause    = 2 * time.Second
	heldBytesMax   = 128 * 1024 * 1024 // Beyond it, a task keeps its slot while its result waits for the blob store.
	writesBytesMax = 64 * 1024         // Unacknowledged stream writes per task. Beyond it, a write waits.
	finishedMax    = 50                // Finished tasks reported per poll.
	pollBytesMax   = 512 * 1024        // Results, checkpoints and writes per poll. Proxies often refuse more than 1 MiB.
	textBytesMax   = 8_000             // Maximum size of an error message.
	noteBytesMax   = 120
	nestingMax     = 1_000 // Levels of arrays and objects in a value.
	waitMs         = 10_000
	callsMax       = 4                // Polls in flight.
	callMax        = 10 * time.Second // After this much silence, the next console is tried.
	submitMax      = 30 * time.Second // Applies if the context has no deadline.
	transferMax    = 60 * time.Second // An upload or download is repeated after this much silence.
	transfersMax   = 4                // Uploads and downloads in flight.
	smallBytes     = 4 * 1024         // A smaller value is never the cause of a broken connection.
	blameMax       = 20               // See part.blame.
	proxyAdvice    = "Raise the proxy's limit on request bodies (client_max_body_size in nginx), or send less."
)

// Handler runs a task. Its context is cancelled when the task is cancelled, times out or is reassigned.
type Handler func(ctx context.Context, task *Task) (result any, err error)

// Error is an error response from the API. A handler can return one to control retries: Again "never" prevents
// further attempts, and TryAfterMs delays the next one.
type Error struct {
	Code, Detail, Again string
	Status              int
	TryAfterMs          int64
	Advice              string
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

// Unwrap returns the error of the context that ended a submit.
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

// Client is an HTTP API client that fails over between consoles.
type Client struct {
	urls   []string
	key    string
	index  atomic.Int64
	resets atomic.Int64
	http   http.Client
}

// Connect creates a client. List several consoles for failover: "http://a:7338,http://b:7338/#key=...".
func Connect(link string) *Client {
	urls, key, _ := strings.Cut(strings.TrimSpace(link), "#key=")
	client := &Client{key: key}
	for _, address := range strings.Split(urls, ",") {
		client.urls = append(client.urls, strings.Trim(address, "/ "))
	}
	return client
}

// Submit submits a task. Options are those of the HTTP API: {"queue": "images", "retries": 3}.
//
// It returns the id of the task, or of the task that already holds its unique key. It retries until the context's
// deadline, or for 30 seconds without one. A full queue returns an *Error at once, with the Code "queue_full".
// After an error, pass the returned id as the option "id" to repeat the submit without creating a second task.
func (c *Client) Submit(ctx context.Context, handler string, payload any, options map[string]any) (string, error) {
	body := map[string]any{"handler": handler, "payload": payload}
	for name, value := range options {
		body[name] = value
	}
	// A client-generated id makes the request idempotent.
	taskID, err := newTaskID()
	if given := options["id"]; given != nil && given != "" {
		taskID = fmt.Sprint(given)
	}
	if err != nil {
		return "", err
	}
	delete(body, "id")
	put, err := newRequest("PUT", "/tasks/"+url.PathEscape(taskID), body, callMax)
	if err != nil {
		return taskID, err
	}
	if len(put.text) > writesBytesMax { // The console answers only when the blob store has taken a large payload.
		put.silenceMax = transferMax
	}
	if _, hasDeadline := ctx.Deadline(); !hasDeadline {
		var end context.CancelFunc
		ctx, end = context.WithTimeout(ctx, submitMax)
		defer end()
	}
	var submitted struct{ TaskID string }
	isFinal := func(err error) bool { return isPermanent(err) || isFull(err) }
	if err = c.sendWithRetry(ctx, put, &submitted, isFinal); err == nil {
		return submitted.TaskID, nil
	} else if isFinal(err) {
		return taskID, err
	}
	return taskID, toUnconfirmed(ctx, err, len(put.text))
}

// newTaskID returns a UUIDv7.
func newTaskID() (string, error) {
	id := make([]byte, 10)
	_, err := rand.Read(id)
	ms, random := time.Now().UnixMilli(), fmt.Sprintf("%x", id)
	return fmt.Sprintf("%08x-%04x-7%s-8%s-%s", ms>>16, ms&0xffff, random[:3], random[3:6], random[6:18]), err
}

// toUnconfirmed explains a submit whose context has ended. It keeps the code of a console's last response.
func toUnconfirmed(ctx context.Context, last error, sentBytes int) *Error {
	result := &Error{Code: "deadline_exceeded", Status: 504, cause: ctx.Err()}
	if errors.Is(ctx.Err(), context.Canceled) {
		result.Code = "aborted"
	} else if apiErr := asError(last); apiErr.Code != "" {
		result.Code, result.Status = apiErr.Code, apiErr.Status
	}
	result.Detail = fmt.Sprintf("The submit of %d bytes was not confirmed: %v.", sentBytes, last)
	result.Advice = `The task may exist. To retry safely, pass the returned id as the option "id".`
	return result
}

type request struct {
	method, path string
	text         []byte
	silenceMax   time.Duration
	isTransfer   bool // Its failure may be due to its value, so it does not switch consoles.
}

func newRequest(method, path string, body any, silenceMax time.Duration) (request, error) {
	text, err := encodeJSON(body)
	if err != nil {
		return request{}, &Error{Detail: err.Error(), Status: 400, Code: "invalid_argument"}
	}
	return request{method: method, path: path, text: text, silenceMax: silenceMax}, nil
}

// sendWithRetry retries a request with backoff until it succeeds, its error is final or the context ends.
func (c *Client) sendWithRetry(ctx context.Context, r request, answer any, isFinal func(error) bool) error {
	for wait := 100 * time.Millisecond; ; wait = wait * 3 / 2 {
		err := c.send(ctx, r, answer)
		if err == nil || isFinal(err) || ctx.Err() != nil {
			return err
		}
		if wait > 5*time.Second {
			wait = 5 * time.Second
		}
		log.Printf("reeve: request failed, retrying in %v: %v", wait, err)
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return err
		}
	}
}

// call encodes and sends one request.
func (c *Client) call(ctx context.Context, silenceMax time.Duration, method, path string, body, answer any) error {
	r, err := newRequest(method, path, body, silenceMax)
	if err != nil {
		return err
	}
	return c.send(ctx, r, answer)
}

// send sends one request. If the console is unavailable, the next request goes to the next console.
func (c *Client) send(ctx context.Context, r request, answer any) error {
	index := c.index.Load()
	err := c.exchange(ctx, c.urls[index%int64(len(c.urls))], r, answer)
	apiErr := asError(err)
	isShared := isFull(err) || apiErr.Code == "blob_store_unavailable" // No other console would do better.
	if err == nil || isShared || (apiErr.Status > 0 && apiErr.Status < 500) {
		c.resets.Store(0)
	} else if !r.isTransfer && !errors.Is(ctx.Err(), context.Canceled) && (!isReset(err) || c.resets.Add(1) > 1) {
		// A single reset may only be a stale keep-alive connection, so the same console gets one more chance.
		c.index.CompareAndSwap(index, index+1)
		c.resets.Store(0)
	}
	return err
}

func (c *Client) exchange(ctx context.Context, address string, r request, answer any) error {
	limited, end := context.WithCancel(ctx)
	defer end()
	silence := time.AfterFunc(r.silenceMax, end)
	defer silence.Stop()
	watch := func(body io.Reader) io.ReadCloser {
		return io.NopCloser(progressReader{body, func() { silence.Reset(r.silenceMax) }})
	}
	sent, err := http.NewRequestWithContext(limited, r.method, address+"/api/v1"+r.path, watch(bytes.NewReader(r.text)))
	if err != nil {
		return &Error{Detail: err.Error(), Status: 400}
	}
	sent.ContentLength = int64(len(r.text))
	sent.GetBody = func() (io.ReadCloser, error) { return watch(bytes.NewReader(r.text)), nil }
	sent.Header.Set("Authorization", "Bearer "+c.key)
	sent.Header.Set("Content-Type", "application/json")
	var received []byte
	response, err := c.http.Do(sent)
	if err == nil {
		defer response.Body.Close()
		received, err = io.ReadAll(watch(response.Body))
		if response.StatusCode >= 400 {
			return toError(response, received, len(r.text))
		}
	}
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		return fmt.Errorf("%s was silent for %v", address, r.silenceMax)
	} else if err != nil || response.StatusCode == http.StatusNoContent {
		return err
	}
	if answer == nil {
		answer = new(json.RawMessage) // Still parse the body: a proxy's web page must not pass for success.
	}
	return json.Unmarshal(received, answer)
}

type progressReader struct {
	reader io.Reader
	onRead func()
}

func (p progressReader) Read(buffer []byte) (int, error) {
	defer p.onRead()
	return p.reader.Read(buffer)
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

// encodeJSON is json.Marshal without HTML escaping, which can make the output six times as long.
func encodeJSON(value any) ([]byte, error) {
	text := bytes.Buffer{}
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return bytes.TrimSpace(text.Bytes()), err
}

// toJSON validates a value as JSON. A request can be encoded with any value that it returns.
func toJSON(value any, what string, bytesMax int) (json.RawMessage, error) {
	text, err := encodeJSON(value)
	if err == nil && len(text) > bytesMax {
		err = fmt.Errorf("it is %d bytes and the limit is %d; store it elsewhere and keep a reference", len(text), bytesMax)
	}
	numbers := json.NewDecoder(bytes.NewReader(text))
	numbers.UseNumber()
	for depth := 0; err == nil; {
		var token json.Token
		token, err = numbers.Token()
		if number, isNumber := token.(json.Number); isNumber && !isSafeNumber(number) {
			err = fmt.Errorf("the integer %.200s exceeds 2^53 and would lose precision; use a string", number)
		} else if token == json.Delim(']') || token == json.Delim('}') {
			depth--
		} else if _, opens := token.(json.Delim); opens {
			if depth++; depth > nestingMax {
				err = fmt.Errorf("it is nested more than %d levels deep", nestingMax)
			}
		}
	}
	if err == io.EOF {
		return text, nil
	}
	detail := "the " + what + " cannot be sent as JSON: " + err.Error()
	return nil, &Error{Code: "result_invalid", Detail: detail, Again: "never", isUnstorable: true}
}

// truncate truncates text at a character boundary.
func truncate(text string, bytesMax int) string {
	if len(text) > bytesMax {
		text = text[:bytesMax]
	}
	return strings.ToValidUTF8(text, "")
}

// isSafeNumber reports whether a number survives conversion to a JavaScript number.
func isSafeNumber(number json.Number) bool {
	whole, err := number.Int64()
	return strings.ContainsAny(string(number), ".eE") || (err == nil && whole <= 1<<53 && whole >= -1<<53)
}

// Shard is one part of a sharded task. Index runs from 0 to Count-1.
type Shard struct{ Index, Count int }

// part is one value that travels between a task and a console. If it cannot, only that task fails.
type part struct {
	what                    string         // A key of failureCodes.
	fields                  map[string]any // Its fields in a poll.
	size                    int
	isUploading, isUploaded bool
	blamed, blamedAt        int
}

var failureCodes = map[string]string{
	"result":       "result_invalid",
	"checkpoint":   "state_invalid",
	"stream write": "stream_invalid",
	"payload":      "payload_invalid",
	"error":        "handler_failed",
}

func newPart(what string, fields map[string]any) *part {
	text, _ := encodeJSON(fields) // Its only fallible value has passed toJSON.
	return &part{what: what, fields: fields, size: len(text)}
}

func newFailure(code, message string) *part {
	return newPart("error", map[string]any{"error": map[string]any{"code": code, "message": truncate(message, 1000)}})
}

func (p *part) isLast() bool { return p.what == "result" || p.what == "error" }

// blame judges a failed request that carried only this value, and returns the task's failure if the value is the cause.
// A refusal is certain. Other failures count only while polls succeed: five resets or twenty gateway errors.
func (p *part) blame(err error, renewals int) *part {
	if isRefusal(err) {
		failure := newFailure(failureCodes[p.what], fmt.Sprintf("The %s cannot be transferred: %v", p.what, err))
		failure.fields["again"] = "never"
		return failure
	}
	if asError(err).Code != "" || renewals == p.blamedAt || (p.size < smallBytes && !isPermanent(err)) {
		return nil
	}
	p.blamed, p.blamedAt = p.blamed+1, renewals
	if isReset(err) || isPermanent(err) {
		p.blamed += 3
	}
	if p.blamed < blameMax {
		return nil
	}
	const format = "The %s cannot be transferred: Its requests keep failing with %v, and others succeed. " +
		"Check the limits and timeouts of the proxy in front of the console."
	return newFailure(failureCodes[p.what], fmt.Sprintf(format, p.what, err))
}

// Task is the context of one attempt, passed to the handler.
type Task struct {
	TaskID, Handler string
	Fence           int64
	Attempt         int
	Deferrals       int // Earlier attempts that returned RetryAfter.
	Payload         json.RawMessage
	Shard           *Shard          // Nil unless the task is sharded.
	Saved           json.RawMessage // The checkpoint saved by an earlier attempt.

	worker              *Worker
	fraction            *float64
	note                string
	state               *part     // The latest checkpoint.
	saving              *part     // The checkpoint that is being sent.
	acknowledged        *part     // The latest checkpoint that a console has acknowledged.
	writes              []*part   // Unacknowledged stream writes.
	end                 *part     // Set when the handler has returned.
	failure             *part     // Reported in place of a value that cannot be transferred.
	saveErr             error     // Why Save has refused a state. It replaces the handler's outcome.
	resendAt            time.Time // Set when the blob store has not taken a value.
	sentAt              int       // The number of the last poll that carried its values.
	stop                context.CancelFunc
	stopped             <-chan struct{}
	transfers           context.Context // Ends when the attempt has lost its task, or failed. Its values are dropped.
	endTransfers        context.CancelFunc
	serial, writesBytes int
}

var progressWarning sync.Once

// Progress reports progress, from 0 to 1.
func (t *Task) Progress(fraction float64, note string) {
	if fraction > 1.000001 {
		progressWarning.Do(func() {
			log.Printf("reeve: progress %v is shown as 100%%; pass a fraction, such as 0.5 for 50%%", fraction)
		})
	}
	if !(fraction > 0) { // Also catches NaN.
		fraction = 0
	} else if fraction > 1 {
		fraction = 1
	}
	t.worker.withLock(func() { t.fraction, t.note = &fraction, truncate(note, noteBytesMax) })
}

// Save saves a checkpoint for the next attempt. It is durable once the next poll is acknowledged.
//
// A state that is too large or not JSON cancels the handler's context. When the handler returns, its task fails with
// that reason and without a retry. Other tasks are not affected.
func (t *Task) Save(state any) {
	text, err := toJSON(state, "state", stateBytesMax)
	if err != nil {
		t.worker.withLock(func() { t.saveErr = err })
		t.stop()
		return
	}
	saved := newPart("checkpoint", map[string]any{"save": text})
	t.worker.withLock(func() { t.state = saved })
	t.worker.notify()
}

// Write appends a JSON value to a stream of the task. It waits while many chunks are not stored yet.
func (t *Task) Write(stream string, chunk any) error {
	return t.addWrite(map[string]any{"stream": truncate(stream, 200)}, chunk)
}

// Publish replaces the task's published state.
func (t *Task) Publish(state any) error {
	return t.addWrite(map[string]any{}, state)
}

func (t *Task) addWrite(write map[string]any, value any) (err error) {
	if write["value"], err = toJSON(value, "value", writesBytesMax); err != nil {
		return err
	}
	for {
		isAdded, hasEnded := false, false
		t.worker.withLock(func() {
			if hasEnded = t.end != nil; hasEnded || t.writesBytes > writesBytesMax {
				return
			}
			write["serial"] = t.serial
			added := newPart("stream write", write)
			t.writes, t.serial, t.writesBytes, isAdded = append(t.writes, added), t.serial+1, t.writesBytes+added.size, true
		})
		if isAdded {
			t.worker.notify()
			return nil
		} else if hasEnded {
			return &Error{Code: "stream_closed", Detail: "the stream was written after the handler had returned"}
		}
		select {
		case <-t.stopped:
			return context.Canceled
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// listUnsent returns what the console has yet to acknowledge, in the order in which it must arrive.
func (t *Task) listUnsent() []*part {
	if t.failure != nil {
		return []*part{t.failure}
	} else if t.isOver() && t.end != nil {
		return []*part{newFailure("handler_failed", "The attempt was stopped")}
	} else if t.isOver() {
		return nil
	}
	// An upload continues although there is a later checkpoint, or none might ever be stored.
	if t.saving == nil || !t.saving.isUploading {
		if t.saving = t.state; t.state == t.acknowledged {
			t.saving = nil
		}
	}
	unsent := append([]*part{}, t.writes...)
	if t.saving != nil {
		unsent = append(unsent, t.saving)
	}
	if t.end != nil && (t.saving == nil || t.saving == t.state) {
		unsent = append(unsent, t.end)
	}
	return unsent
}

func (t *Task) isOver() bool { return t.transfers.Err() != nil }

// abandon stops the handler, and drops its values.
func (t *Task) abandon(failure *part) {
	if !t.isOver() {
		t.failure = failure
		t.endTransfers()
		t.worker.notify()
	}
}

func (t *Task) run(ctx context.Context) {
	defer func() {
		if cause := recover(); cause != nil {
			err, isError := cause.(error)
			if !isError {
				err = fmt.Errorf("%v", cause)
			}
			t.finish(nil, fmt.Errorf("panic: %w", err))
		}
	}()
	t.finish(t.worker.Handlers[t.Handler](ctx, t))
}

func (t *Task) finish(result any, err error) {
	what, end := "result", map[string]any{}
	var text json.RawMessage
	t.worker.withLock(func() {
		if t.saveErr != nil {
			err = t.saveErr
		}
	})
	if err == nil {
		text, err = toJSON(result, "result", resultBytesMax)
	}
	if later := (&RetryAfter{}); errors.As(err, &later) {
		later.addTo(end)
	} else if hint := (&Error{}); errors.As(err, &hint) && hint.Again == "never" {
		end["again"] = hint.Again
	} else if hint.TryAfterMs > 0 {
		end["tryAfterMs"] = hint.TryAfterMs
	}
	if err == nil {
		end["result"] = text
	} else {
		what, end["error"] = "error", map[string]any{"message": truncate(err.Error(), textBytesMax)}
	}
	last := newPart(what, end)
	t.worker.withLock(func() { t.end = last })
	t.worker.notify()
}

// Worker polls a console for tasks and runs each in a goroutine.
type Worker struct {
	Client   *Client
	Handlers map[string]Handler
	Slots    int            // Maximum concurrent tasks. Default: 4.
	Drain    time.Duration  // Graceful shutdown timeout. Default: 30 s.
	Options  map[string]any // Fields of POST /workers: queues, name, labels, leaseMs.

	mu             sync.Mutex
	tasks          map[string]*Task
	wake           chan struct{}
	transfers      chan struct{}
	path, lease    string
	inlineBytesMax int // A larger value gets its own request. It is 0 if the console is too old for that.
	pollBytesMax   int // Shrinks when polls fail, until the value at fault travels alone.
	renewals       int
	polls          int
}

type pollRequest struct {
	Lease     string            `json:"lease"`
	Free      int               `json:"free"`
	WaitMs    int               `json:"waitMs"`
	Phase     string            `json:"phase,omitempty"`
	Downloads bool              `json:"downloads,omitempty"`
	Running   []map[string]any  `json:"running"`
	Finished  []map[string]any  `json:"finished"`
	carried   map[*Task][]*part // The values in this request.
	room      int
	isBare    bool // It takes no values.
}

type receivedTask struct {
	Task
	PayloadReference, SavedReference string
}

type answer struct {
	WorkerID, Lease string
	LeaseMs         int64
	InlineBytesMax  int
	Tasks           []*receivedTask
	Stop            []struct{ TaskID, Why string }
	Unstored        []string
	err             error
}

func (w *Worker) withLock(act func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	act()
}

func (w *Worker) notify() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Run processes tasks until the context ends or the process gets SIGTERM or SIGINT, then shuts down gracefully.
func (w *Worker) Run(ctx context.Context) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, os.Interrupt)
	defer stop()
	if w.Slots == 0 {
		w.Slots = 4
	}
	if w.Drain == 0 {
		w.Drain = 30 * time.Second
	}
	host, _ := os.Hostname()
	handlers := []string{}
	for name := range w.Handlers {
		handlers = append(handlers, name)
	}
	registration := map[string]any{"host": host, "pid": os.Getpid(), "slots": w.Slots, "handlers": handlers}
	for name, value := range w.Options {
		registration[name] = value
	}
	register, err := newRequest("POST", "/workers", registration, callMax)
	if err != nil {
		return err
	}
	w.wake, w.transfers, w.pollBytesMax = make(chan struct{}, 1), make(chan struct{}, transfersMax), pollBytesMax
	for ctx.Err() == nil {
		received, sent := answer{}, time.Now()
		err := w.Client.sendWithRetry(ctx, register, &received, isPermanent)
		if err == nil {
			log.Printf("reeve: worker %s is registered", received.WorkerID)
			err = w.pollLoop(ctx, received, sent)
		}
		if isPermanent(err) {
			return err
		}
	}
	return nil
}

// renew takes over the lease of a response, and returns when it expires.
func (w *Worker) renew(received answer, sent time.Time) time.Time {
	w.withLock(func() { w.lease, w.inlineBytesMax, w.renewals = received.Lease, received.InlineBytesMax, w.renewals+1 })
	return sent.Add(time.Duration(received.LeaseMs) * time.Millisecond)
}

// pollLoop polls until the worker has drained or its lease expires.
func (w *Worker) pollLoop(ctx context.Context, registered answer, sent time.Time) error {
	path, shutdown, drained := "/workers/"+registered.WorkerID, ctx.Done(), time.Time{}
	w.withLock(func() { w.tasks, w.path = map[string]*Task{}, path })
	all, end := context.WithCancel(context.Background())
	defer end() // The lease is gone, so cancel the running tasks.
	until := w.renew(registered, sent)
	calls := make(chan struct{}, callsMax+1) // One extra poll announces the shutdown.
	hasFailed := false
	for time.Now().Before(until) {
		if ctx.Err() != nil && shutdown != nil {
			shutdown, drained = nil, time.Now().Add(w.Drain)
		}
		if shutdown == nil && (len(w.tasks) == 0 || time.Now().After(drained)) {
			end() // Unfinished tasks are about to be reassigned.
			return w.Client.call(context.Background(), callMax, "DELETE", path, map[string]any{"lease": w.lease}, nil)
		}
		// After a failure, a poll without values secures the lease. Chance keeps the polls with values from always
		// meeting the same dead console behind a load balancer.
		isBare := hasFailed && (time.Until(until).Milliseconds() < registered.LeaseMs/2 || flipCoin())
		poll := w.buildPoll(isBare)
		if shutdown == nil {
			poll.Phase, poll.Free = "draining", 0
			poll.limitWait(1000)
		}
		sent, answers, wake := time.Now(), make(chan answer, 1), w.wake
		calls <- struct{}{}
		// Keep the timeout short enough that the lease survives a failover to the next console.
		left := until.Sub(sent)
		poll.limitWait(int(math.Max(0, float64(left.Milliseconds()/3))))
		if len(calls) >= callsMax || hasFailed || len(poll.carried) > 0 {
			poll.WaitMs = 0
		}
		if poll.WaitMs == 0 {
			wake = nil // This poll returns immediately.
		}
		go func() {
			received := answer{}
			received.err = w.Client.call(context.Background(), left/2, "POST", path+"/turn", poll, &received)
			<-calls
			answers <- received
		}()
		select {
		case <-wake: // There is news to report: a new poll supersedes the long poll.
		case <-shutdown:
		case <-time.After(time.Until(until)):
		case received := <-answers:
			if hasFailed = received.err != nil; !hasFailed {
				until = w.renew(received, sent)
				w.acknowledge(poll, received.Unstored)
				w.applyResponse(all, received)
			} else if asError(received.err).Code == "worker_gone" {
				return nil
			} else if !w.recoverFrom(poll, received.err) {
				return received.err
			}
		}
	}
	return nil
}

func flipCoin() bool {
	coin := []byte{0}
	_, _ = rand.Read(coin)
	return coin[0]%2 == 0
}

func (p *pollRequest) limitWait(msMax int) {
	if p.WaitMs > msMax {
		p.WaitMs = msMax
	}
}

// buildPoll builds the next poll request. Values are resent until they are acknowledged.
func (w *Worker) buildPoll(isBare bool) *pollRequest {
	w.mu.Lock()
	defer w.mu.Unlock()
	poll := &pollRequest{Lease: w.lease, Free: w.Slots, WaitMs: waitMs, Downloads: w.inlineBytesMax > 0}
	poll.Running, poll.Finished = []map[string]any{}, []map[string]any{}
	poll.carried, poll.room, poll.isBare = map[*Task][]*part{}, w.pollBytesMax, isBare
	w.polls++
	tasks, heldBytes := make([]*Task, 0, len(w.tasks)), 0
	for _, task := range w.tasks {
		tasks = append(tasks, task)
	}
	sort.Slice(tasks, func(a, b int) bool { return tasks[a].sentAt < tasks[b].sentAt })
	for _, task := range tasks {
		one := map[string]any{"taskId": task.TaskID, "fence": task.Fence}
		isFinished, isWaiting := w.addValues(poll, task, one)
		if isFinished {
			poll.Finished = append(poll.Finished, one)
			continue
		}
		if task.fraction != nil {
			one["progress"], one["note"] = task.fraction, task.note
		}
		isUploading := isWaiting && task.end != nil && w.inlineBytesMax > 0
		if isUploading {
			one["uploading"], heldBytes = true, heldBytes+task.end.size
			if task.saving != nil {
				heldBytes += task.saving.size
			}
		}
		if poll.Free > 0 && (!isUploading || heldBytes > heldBytesMax) {
			poll.Free--
		}
		poll.Running = append(poll.Running, one)
	}
	return poll
}

// addValues adds a task's values to its report, as far as the poll has room and none waits for the blob store.
func (w *Worker) addValues(poll *pollRequest, task *Task, one map[string]any) (isFinished, isWaiting bool) {
	for _, next := range task.listUnsent() {
		isWaiting = w.waitsForStore(task, next)
		isFull := (len(poll.carried) > 0 && next.size > poll.room) || (next.isLast() && len(poll.Finished) == finishedMax)
		if isWaiting || poll.isBare || isFull {
			poll.limitWait(1000)
			break
		}
		poll.carried[task], poll.room = append(poll.carried[task], next), poll.room-next.size
		task.sentAt, isFinished = w.polls, next.isLast()
		if next.what == "stream write" {
			writes, _ := one["writes"].([]map[string]any)
			one["writes"] = append(writes, next.fields)
			continue
		}
		for name, value := range next.fields {
			one[name] = value
		}
	}
	return isFinished, isWaiting
}

// waitsForStore reports whether a poll cannot carry a value yet. It starts the upload of a large one.
func (w *Worker) waitsForStore(task *Task, value *part) bool {
	if value.what != "result" && value.what != "checkpoint" {
		return false
	}
	if !value.isUploading && w.inlineBytesMax > 0 && value.size > w.inlineBytesMax {
		value.isUploading = true
		go w.upload(task, value, w.path, w.lease)
	}
	return (value.isUploading && !value.isUploaded) || time.Now().Before(task.resendAt)
}

// recoverFrom reports whether the worker can continue after a failed poll. It halves the next poll, or blames the only
// value in this one.
func (w *Worker) recoverFrom(poll *pollRequest, err error) bool {
	isCoded := asError(err).Code != ""
	if isCoded && isPermanent(err) && !(len(poll.carried) > 0 && isRefusal(err)) {
		return false
	}
	log.Printf("reeve: poll failed, retrying: %v", err)
	if isRefusal(err) {
		time.Sleep(10 * time.Millisecond)
	} else {
		time.Sleep(200 * time.Millisecond)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for task, parts := range poll.carried {
		if len(poll.carried) > 1 || len(parts) > 1 {
			if !isCoded || isRefusal(err) {
				w.pollBytesMax = (w.pollBytesMax - poll.room) / 2
			}
			break
		}
		if failure := parts[0].blame(err, w.renewals); failure != nil && task.isOver() {
			return false // Not even a short error gets through.
		} else if failure != nil {
			task.abandon(failure)
		}
	}
	return true
}

// acknowledge forgets the values of an answered poll, and the tasks that it has finished.
func (w *Worker) acknowledge(poll *pollRequest, unstoredIDs []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(poll.carried) > 0 {
		w.pollBytesMax = int(math.Min(pollBytesMax, float64(w.pollBytesMax*5/4+1024)))
	}
	unstored := map[string]bool{}
	for _, taskID := range unstoredIDs {
		unstored[taskID] = true
	}
	for task, parts := range poll.carried {
		last := parts[len(parts)-1]
		for _, sent := range parts {
			if sent.what == "stream write" && !last.isLast() {
				task.writes, task.writesBytes = task.writes[1:], task.writesBytes-sent.size
			}
		}
		if unstored[task.TaskID] {
			task.resendAt = time.Now().Add(resendPause)
		} else if last.isLast() && task.end != nil {
			task.endTransfers()
			delete(w.tasks, task.TaskID)
		} else if last.isLast() { // The handler keeps its slot until it returns.
			task.failure = nil
		} else if last.what == "checkpoint" {
			task.acknowledged, task.saving = last, nil
		}
	}
}

// applyResponse stops aborted tasks and starts new ones.
func (w *Worker) applyResponse(ctx context.Context, received answer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, stop := range received.Stop {
		if task := w.tasks[stop.TaskID]; task != nil && stop.Why == "taken" {
			task.abandon(nil)
		} else if task != nil {
			task.stop()
		}
	}
	for _, next := range received.Tasks {
		task := &next.Task
		task.transfers, task.endTransfers = context.WithCancel(ctx)
		own, stop := context.WithCancel(task.transfers)
		task.worker, task.stop, task.stopped = w, stop, own.Done()
		w.tasks[task.TaskID] = task
		go w.runTask(own, next, w.path)
	}
}

func (w *Worker) runTask(ctx context.Context, received *receivedTask, path string) {
	task := &received.Task
	download := func(what, reference string, target *json.RawMessage) bool {
		if reference == "" {
			return true
		}
		value, body := &part{what: what, size: resultBytesMax}, map[string]any{"reference": reference}
		return w.transfer(task, value, path+"/download", body, &struct{ Value *json.RawMessage }{target}) && ctx.Err() == nil
	}
	if download("payload", received.PayloadReference, &task.Payload) &&
		download("checkpoint", received.SavedReference, &task.Saved) {
		task.run(ctx)
	} else {
		task.finish(nil, errors.New("the attempt was stopped"))
	}
}

func (w *Worker) upload(task *Task, value *part, path, lease string) {
	field := "save"
	if value.what == "result" {
		field = "result"
	}
	body := map[string]any{"lease": lease, "taskId": task.TaskID, "fence": task.Fence, "of": field}
	body["value"] = value.fields[field]
	var uploaded struct{ Reference string }
	if !w.transfer(task, value, path+"/upload", body, &uploaded) {
		return
	}
	w.withLock(func() {
		if value.isUploaded = true; uploaded.Reference != "" {
			value.fields, value.size = map[string]any{field + "Reference": uploaded.Reference}, len(uploaded.Reference)
		}
	})
	w.notify()
}

// transfer repeats an upload or a download until it succeeds. It returns false if the attempt is over first.
func (w *Worker) transfer(task *Task, value *part, path string, body, answer any) bool {
	r, _ := newRequest("POST", path, body, transferMax) // Its only fallible value has passed toJSON.
	r.isTransfer = true
	for pause := 250 * time.Millisecond; !task.isOver(); pause = time.Duration(math.Min(float64(2*pause), 5e9)) {
		w.transfers <- struct{}{}
		err := w.Client.send(task.transfers, r, answer)
		<-w.transfers
		if err == nil {
			return true
		}
		w.withLock(func() {
			if asError(err).Code == "blob_missing" {
				task.abandon(newFailure("blob_missing", err.Error()))
			} else if failure := value.blame(err, w.renewals); failure != nil {
				task.abandon(failure)
			}
		})
		if !task.isOver() {
			log.Printf("reeve: transfer for task %s failed, retrying in %v: %v", task.TaskID, pause, err)
			time.Sleep(pause)
		}
	}
	return false
}
