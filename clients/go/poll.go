package reeve

import (
	"context"
	"log"
	"math"
	"sort"
	"time"
)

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

func (p *pollRequest) limitWait(msMax int) {
	if p.WaitMs > msMax {
		p.WaitMs = msMax
	}
}

// buildPoll builds the next poll request. Values are resent until they are acknowledged.
func (w *Worker) buildPoll(isBare bool) *pollRequest {
	w.mu.Lock()
	defer w.mu.Unlock()
	poll := &pollRequest{Lease: w.lease, Free: w.Slots, WaitMs: waitMs, Downloads: true}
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
			if text := task.output.read(); text != "" {
				one["log"], poll.room = text, poll.room-len(text)
			}
			poll.Finished = append(poll.Finished, one)
			continue
		}
		if task.fraction != nil {
			one["progress"], one["note"] = task.fraction, task.note
		}
		isUploading := isWaiting && task.end != nil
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
	if !value.isUploading && value.size > w.inlineBytesMax {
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
		if parts[0].isLast() && task.output.dropIfAtFault(err, w.renewals) {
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
