package reeve

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"math"
	"time"
)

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
		task.Payload, task.Saved = toPlainJSON(task.Payload), toPlainJSON(task.Saved)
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
