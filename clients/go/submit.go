package reeve

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"
)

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
	put, err := newRequest("PUT", toTaskPath(taskID), body, callMax)
	if err != nil {
		return taskID, err
	}
	var submitted struct{ TaskID string }
	advice := `The task may exist. To retry safely, pass the returned id as the option "id".`
	if err = c.write(ctx, put, &submitted, advice); err != nil {
		return taskID, err
	}
	return submitted.TaskID, nil
}

// newTaskID returns a UUIDv7.
func newTaskID() (string, error) {
	id := make([]byte, 10)
	_, err := rand.Read(id)
	ms, random := time.Now().UnixMilli(), fmt.Sprintf("%x", id)
	return fmt.Sprintf("%08x-%04x-7%s-8%s-%s", ms>>16, ms&0xffff, random[:3], random[3:6], random[6:18]), err
}
