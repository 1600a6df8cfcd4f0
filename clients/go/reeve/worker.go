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
	"net/http"
	"os"
	"os/signal"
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
	writesBytesMax = 64 * 1024  // Unacknowledged stream writes per task. Beyond it, a write waits.
	finishedMax    = 50         // Finished tasks reported per poll.
	pollBytesMax   = 512 * 1024 // A poll takes no further results and checkpoints once it has this many bytes of them.
	textBytesMax   = 8_000      // Maximum size of an error message.
	noteBytesMax   = 120
	waitMs         = 10_000
	callsMax       = 4                // Polls in flight.
	callMax        = 10 * time.Second // Request timeout, after which the next console is tried.
)

// Handler runs a task. Its context is cancelled when the task is cancelled, times out or is reassigned.
type Handler func(ctx context.Context, task *Task) (result any, err error)

// Error is an error response from the API. A handler can return one to control retries: Again "never" prevents
// further attempts, and TryAfterMs delays the next one.
type Error struct {
	Code, Detail, Again string
	Status              int
	TryAfterMs          int64
}

func (e *Error) Error() string { return strings.TrimSpace(e.Code + " " + e.Detail) }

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
	for _, url := range strings.Split(urls, ",") {
		client.urls = append(client.urls, strings.Trim(url, "/ "))
	}
	return client
}

// Submit submits a task and returns its id. Options are those of the HTTP API: {"queue": "images", "retries": 3}.
func (c *Client) Submit(ctx context.Context, handler string, payload any, options map[string]any) (string, error) {
	request := map[string]any{"handler": handler, "payload": payload}
	for name, value := range options {
		request[name] = value
	}
	// A client-generated UUIDv7 makes the request idempotent.
	id := make([]byte, 10)
	_, err := rand.Read(id)
	ms, random := time.Now().UnixMilli(), fmt.Sprintf("%x", id)
	taskID := fmt.Sprintf("%08x-%04x-7%s-8%s-%s", ms>>16, ms&0xffff, random[:3], random[3:6], random[6:18])
	if err != nil {
		return "", err
	}
	return taskID, c.callWithRetry(ctx, "PUT", "/tasks/"+taskID, request, nil)
}

// callWithRetry retries a request with backoff until it succeeds, fails permanently or the context ends.
func (c *Client) callWithRetry(ctx context.Context, method, path string, body, answer any) error {
	for wait := 100 * time.Millisecond; ; wait = wait * 3 / 2 {
		err := c.call(ctx, callMax, method, path, body, answer)
		if err == nil || isPermanent(err) || ctx.Err() != nil {
			return err
		}
		if wait > 5*time.Second {
			wait = 5 * time.Second
		}
		log.Printf("reeve: request failed, retrying in %v: %v", wait, err)
		select {
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}

// call sends one request. If the console is unavailable, the next request goes to the next console.
func (c *Client) call(ctx context.Context, limit time.Duration, method, path string, body, answer any) error {
	text, err := encodeJSON(body)
	if err != nil {
		return &Error{Detail: err.Error()}
	}
	index := c.index.Load()
	url := c.urls[index%int64(len(c.urls))]
	limited, end := context.WithTimeout(ctx, limit)
	defer end()
	request, err := http.NewRequestWithContext(limited, method, url+"/api/v1"+path, bytes.NewReader(text))
	if err != nil {
		return &Error{Detail: err.Error()}
	}
	request.Header.Set("Authorization", "Bearer "+c.key)
	request.Header.Set("Content-Type", "application/json")
	response, err := c.http.Do(request)
	if err != nil {
		// A single reset may only be a stale keep-alive connection, so give the same console one more chance.
		wasReset := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
		if ctx.Err() == nil && (!wasReset || c.resets.Add(1) > 1) {
			c.index.CompareAndSwap(index, index+1)
			c.resets.Store(0)
		}
		return err
	}
	c.resets.Store(0)
	defer response.Body.Close()
	received, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= 400 {
		apiErr := &Error{}
		_ = json.Unmarshal(received, apiErr) // A proxy's error page is not JSON. Its status is enough.
		apiErr.Status = response.StatusCode
		if apiErr.Detail == "" {
			apiErr.Detail = "HTTP " + response.Status
		}
		if apiErr.Status >= 500 {
			c.index.CompareAndSwap(index, index+1)
		}
		return apiErr
	}
	if answer == nil {
		answer = new(json.RawMessage) // Still parse the body: a proxy's web page must not pass for success.
	}
	if err == nil && response.StatusCode != http.StatusNoContent {
		err = json.Unmarshal(received, answer)
	}
	if err != nil && ctx.Err() == nil {
		c.index.CompareAndSwap(index, index+1)
	}
	return err
}

func isPermanent(err error) bool {
	var apiErr *Error
	return errors.As(err, &apiErr) && apiErr.Status != 408 && apiErr.Status != 429 && apiErr.Status < 500
}

// encodeJSON is json.Marshal without HTML escaping, which can make the output six times as long.
func encodeJSON(value any) ([]byte, error) {
	text := bytes.Buffer{}
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return bytes.TrimSpace(text.Bytes()), err
}

// toJSON validates a value as JSON. An invalid value must fail its own task: the API would reject the whole poll.
func toJSON(value any, what string, bytesMax int) (json.RawMessage, error) {
	text, err := encodeJSON(value)
	if err == nil && len(text) > bytesMax {
		err = fmt.Errorf("it is %d bytes and the limit is %d; store it elsewhere and keep a reference", len(text), bytesMax)
	}
	numbers := json.NewDecoder(bytes.NewReader(text))
	numbers.UseNumber()
	for err == nil {
		var token json.Token
		token, err = numbers.Token()
		if number, isNumber := token.(json.Number); isNumber && !isSafeNumber(number) {
			err = fmt.Errorf("the integer %.200s exceeds 2^53 and would lose precision; use a string", number)
		}
	}
	if err == io.EOF {
		return text, nil
	}
	return nil, &Error{Code: "result_invalid", Detail: "the " + what + " cannot be sent as JSON: " + err.Error(), Again: "never"}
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
	end                 map[string]any
	endBytes            int
	resendAt            time.Time        // Set when the blob store has not taken a value.
	state, acknowledged *json.RawMessage // The latest checkpoint, and the latest that a console has acknowledged.
	stop                context.CancelFunc
	stopped             <-chan struct{}
	writes              []json.RawMessage // Unacknowledged stream writes.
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
func (t *Task) Save(state any) {
	text, err := toJSON(state, "state", stateBytesMax)
	if err != nil {
		panic(err)
	}
	t.worker.withLock(func() { t.state = &text })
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
			text, _ := encodeJSON(write) // Its only fallible part is already JSON.
			t.writes, t.serial, t.writesBytes, isAdded = append(t.writes, text), t.serial+1, t.writesBytes+len(text), true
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
	end := map[string]any{}
	var text json.RawMessage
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
		end["error"] = map[string]any{"message": truncate(err.Error(), textBytesMax)}
	}
	t.worker.withLock(func() { t.end, t.endBytes = end, len(text)+textBytesMax })
	t.worker.notify()
}

// Worker polls a console for tasks and runs each in a goroutine.
type Worker struct {
	Client   *Client
	Handlers map[string]Handler
	Slots    int            // Maximum concurrent tasks. Default: 4.
	Drain    time.Duration  // Graceful shutdown timeout. Default: 30 s.
	Options  map[string]any // Fields of POST /workers: queues, name, labels, leaseMs.

	mu    sync.Mutex
	tasks map[string]*Task
	wake  chan struct{}
}

type pollRequest struct {
	Lease    string                      `json:"lease"`
	Free     int                         `json:"free"`
	WaitMs   int                         `json:"waitMs"`
	Phase    string                      `json:"phase,omitempty"`
	Running  []map[string]any            `json:"running"`
	Finished []map[string]any            `json:"finished"`
	states   map[string]*json.RawMessage // The checkpoints in this request.
}

type answer struct {
	WorkerID, Lease string
	LeaseMs         int64
	Tasks, Stop     []*Task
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
	for ctx.Err() == nil {
		received, sent := answer{}, time.Now()
		err := w.Client.callWithRetry(ctx, "POST", "/workers", registration, &received)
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

// pollLoop polls until the worker has drained or its lease expires.
func (w *Worker) pollLoop(ctx context.Context, last answer, sent time.Time) error {
	w.tasks, w.wake = map[string]*Task{}, make(chan struct{}, 1)
	all, end := context.WithCancel(context.Background())
	defer end() // The lease is gone, so cancel the running tasks.
	path, shutdown, drained := "/workers/"+last.WorkerID, ctx.Done(), time.Time{}
	until := sent.Add(time.Duration(last.LeaseMs) * time.Millisecond)
	calls := make(chan struct{}, callsMax+1) // One extra poll announces the shutdown.
	isReachable := true
	for time.Now().Before(until) {
		if ctx.Err() != nil && shutdown != nil {
			shutdown, drained = nil, time.Now().Add(w.Drain)
		}
		poll, tasks := w.buildPoll(last.Lease, shutdown == nil)
		if shutdown == nil && (tasks == 0 || time.Now().After(drained)) {
			end() // Unfinished tasks are about to be reassigned.
			return w.Client.call(context.Background(), callMax, "DELETE", path, map[string]any{"lease": last.Lease}, nil)
		}
		sent, answers, wake := time.Now(), make(chan answer, 1), w.wake
		calls <- struct{}{}
		// Keep the timeout short enough that the lease survives a failover to the next console.
		left := until.Sub(sent)
		if third := int(left.Milliseconds() / 3); poll.WaitMs > third {
			poll.WaitMs = third
		}
		if len(calls) >= callsMax || !isReachable {
			poll.WaitMs = 0
		}
		if len(poll.Finished) > 0 || poll.WaitMs == 0 {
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
			var apiErr *Error
			if errors.As(received.err, &apiErr) && apiErr.Status == 410 {
				return nil
			} else if isPermanent(received.err) {
				return received.err
			} else if received.err != nil {
				isReachable = false
				log.Printf("reeve: poll failed, retrying: %v", received.err)
				time.Sleep(200 * time.Millisecond)
				continue
			}
			isReachable = true
			last, until = received, sent.Add(time.Duration(received.LeaseMs)*time.Millisecond)
			w.applyResponse(all, poll, received)
		}
	}
	return nil
}

// buildPoll builds the next poll request. Checkpoints are resent until they are acknowledged.
func (w *Worker) buildPoll(lease string, isDraining bool) (*pollRequest, int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	poll := &pollRequest{Lease: lease, WaitMs: waitMs, Running: []map[string]any{}, Finished: []map[string]any{}}
	poll.states = map[string]*json.RawMessage{}
	room, hasWrites := pollBytesMax, false
	for _, task := range w.tasks { // Map order is random, so no task is starved.
		one, size := map[string]any{"taskId": task.TaskID, "fence": task.Fence}, task.writesBytes
		isNew := task.state != task.acknowledged
		if isNew {
			size += len(*task.state)
		}
		fits := room > 0 && time.Now().After(task.resendAt) && (task.end == nil || len(poll.Finished) < finishedMax)
		if fits {
			room -= size + task.endBytes
		}
		if fits && isNew {
			one["save"], poll.states[task.TaskID] = task.state, task.state
		}
		if fits && len(task.writes) > 0 {
			one["writes"], hasWrites = task.writes, true
		}
		if fits && task.end != nil {
			for name, value := range task.end {
				one[name] = value
			}
			poll.Finished = append(poll.Finished, one)
			continue
		}
		if task.fraction != nil {
			one["progress"], one["note"] = task.fraction, task.note
		}
		poll.Running = append(poll.Running, one)
	}
	if isDraining {
		poll.Phase, poll.WaitMs = "draining", 1000
	} else if len(poll.Running) < w.Slots {
		poll.Free = w.Slots - len(poll.Running)
	}
	if len(poll.states) > 0 || hasWrites {
		poll.WaitMs = 0
	}
	return poll, len(w.tasks)
}

// applyResponse applies a poll response: it forgets acknowledged tasks, stops aborted ones and starts new ones.
func (w *Worker) applyResponse(ctx context.Context, poll *pollRequest, received answer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	unstored := map[any]bool{}
	for _, taskID := range received.Unstored {
		unstored[taskID], w.tasks[taskID].resendAt = true, time.Now().Add(resendPause)
		delete(poll.states, taskID)
	}
	for taskID, state := range poll.states {
		w.tasks[taskID].acknowledged = state
	}
	for _, one := range poll.Running {
		task := w.tasks[one["taskId"].(string)]
		writes, _ := one["writes"].([]json.RawMessage)
		for _, write := range writes {
			task.writes, task.writesBytes = task.writes[1:], task.writesBytes-len(write)
		}
	}
	for _, end := range poll.Finished {
		if !unstored[end["taskId"]] {
			delete(w.tasks, end["taskId"].(string))
		}
	}
	for _, stop := range received.Stop {
		if task := w.tasks[stop.TaskID]; task != nil {
			task.stop()
		}
	}
	for _, task := range received.Tasks {
		own, stop := context.WithCancel(ctx)
		task.worker, task.stop, task.stopped = w, stop, own.Done()
		w.tasks[task.TaskID] = task
		go task.run(own)
	}
}
