package reeve

import (
	"context"
	"fmt"
	"net/url"
)

// Signal is a message for a durable task or a workflow.
type Signal struct {
	Name    string
	Payload any
	ID      string // A task accepts one signal per name and ID. Set it if you repeat the call yourself.
	Wait    string // The one wait to answer. Without it, the signal is kept until the task waits for it.
}

// SendSignal sends a signal, and retries like Submit. It needs the "submit" right.
func (c *Client) SendSignal(ctx context.Context, taskID string, sent Signal) error {
	payload, err := toJSON(sent.Payload, "payload", resultBytesMax)
	if err != nil {
		return &Error{Code: "invalid_argument", Status: 400, Detail: err.Error()}
	}
	if sent.ID == "" { // An id makes the request idempotent.
		if sent.ID, err = newTaskID(); err != nil {
			return err
		}
	}
	body := map[string]any{"payload": payload, "id": sent.ID}
	if sent.Wait != "" {
		body["wait"] = sent.Wait
	}
	return c.change(ctx, toTaskPath(taskID)+"/signals/"+url.PathEscape(sent.Name), body)
}

// CancelOptions are the options of Cancel.
type CancelOptions struct {
	Reason  string `json:"reason,omitempty"`
	Force   bool   `json:"force,omitempty"`   // Skips the clean-up of a durable task or a workflow.
	Cascade bool   `json:"cascade,omitempty"` // Also cancels its descendants, except detached ones.
}

// Cancel requests the cancellation of a task, and retries like Submit. It needs the "operate" right. For a task that
// has finished with another outcome than "cancelled", it returns an *Error with the Code "task_finished".
func (c *Client) Cancel(ctx context.Context, taskID string, options CancelOptions) error {
	err := c.change(ctx, toTaskPath(taskID)+"/cancel", options)
	if asError(err).Outcome == "cancelled" { // An earlier try, whose response was lost, may have done it.
		return nil
	}
	return err
}

// change sends an idempotent write.
func (c *Client) change(ctx context.Context, path string, body any) error {
	post, err := newRequest("POST", path, body, callMax)
	if err != nil {
		return err
	}
	return c.write(ctx, post, nil, "The request may have taken effect.")
}

// write retries a request until the context's deadline, or for 30 seconds. The advice is for an unknown outcome.
func (c *Client) write(ctx context.Context, r request, answer any, advice string) error {
	if len(r.text) > writesBytesMax { // The console answers only when the blob store has taken a large payload.
		r.silenceMax = transferMax
	}
	if _, hasDeadline := ctx.Deadline(); !hasDeadline {
		var end context.CancelFunc
		ctx, end = context.WithTimeout(ctx, submitMax)
		defer end()
	}
	isFinal := func(err error) bool { return isPermanent(err) || isFull(err) }
	err := c.sendWithRetry(ctx, r, answer, isFinal)
	if err == nil || isFinal(err) {
		return err
	}
	unconfirmed := toInterrupted(ctx, err, fmt.Sprintf("The request of %d bytes was not confirmed: %v.", len(r.text), err))
	unconfirmed.Advice = advice
	return unconfirmed
}
