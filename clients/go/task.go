package reeve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"sync"
	"time"
)

// Handler runs a task. Its context is cancelled when the task is cancelled, times out or is reassigned.
type Handler func(ctx context.Context, task *Task) (result any, err error)

// Shard is one part of a sharded task. Index runs from 0 to Count-1.
type Shard struct{ Index, Count int }

// Task is the context of one attempt, passed to the handler.
type Task struct {
	TaskID, Handler string
	Fence           int64
	Attempt         int
	Deferrals       int  // Earlier attempts that returned RetryAfter.
	Once            bool // Whether the task may run at most once.
	Payload         json.RawMessage
	Shard           *Shard          // Nil unless the task is sharded.
	Saved           json.RawMessage // The checkpoint saved by an earlier attempt.

	worker              *Worker
	fraction            *float64
	note                string
	output              logTail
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
//
// Once the handler's context is done, Save stores nothing and returns context.Canceled, because an interrupted call may
// have returned partial output.
func (t *Task) Save(state any) error {
	select {
	case <-t.stopped:
		return context.Canceled
	default:
	}
	text, err := toJSON(state, "state", stateBytesMax)
	if err != nil {
		t.worker.withLock(func() { t.saveErr = err })
		t.stop()
		return err
	}
	saved := newPart("checkpoint", map[string]any{"save": text})
	t.worker.withLock(func() { t.state = saved })
	t.worker.notify()
	return nil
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
