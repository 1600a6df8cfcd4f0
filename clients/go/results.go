package reeve

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
)

// Result waits until a task has finished, and decodes its result into target, which may be nil. It needs the rights
// "read" and "payloads". Without a result it returns an *Error with the Code "task_failed", "task_cancelled",
// "task_lost" or "task_expired". It waits and retries until the context ends, which leaves the task running.
func (c *Client) Result(ctx context.Context, taskID string, target any) error {
	path := fmt.Sprintf("%s?waitMs=%d", toTaskPath(taskID), resultWait.Milliseconds())
	poll := request{method: "GET", path: path, silenceMax: resultWait + callMax}
	isFinal := func(err error) bool { return isPermanent(err) || asError(err).Code == "blob_missing" }
	for {
		var report struct {
			Omitted []string
			Status  *finalStatus
		}
		err := c.sendWithRetry(ctx, poll, &report, isFinal)
		if err != nil && !isFinal(err) {
			return toInterrupted(ctx, err, fmt.Sprintf("The wait for task %s has ended: %v.", taskID, err))
		} else if err != nil {
			return err
		} else if report.Omitted != nil {
			detail := "This API key cannot read the result of task " + taskID + "."
			return &Error{Code: "not_allowed", Status: 403, Detail: detail, Advice: `Use one with the "payloads" right.`}
		} else if report.Status != nil {
			return report.Status.decode(taskID, target)
		}
	}
}

type finalStatus struct {
	Outcome string
	Result  json.RawMessage
	Error   struct{ Message string }
}

func (s *finalStatus) decode(taskID string, target any) error {
	if s.Outcome != "succeeded" {
		detail := strings.TrimSpace(fmt.Sprintf("Task %s has the outcome %q. %s", taskID, s.Outcome, s.Error.Message))
		return &Error{Code: "task_" + s.Outcome, Outcome: s.Outcome, Detail: detail}
	} else if target == nil || s.Result == nil {
		return nil
	}
	if err := json.Unmarshal(toPlainJSON(s.Result), target); err != nil {
		detail := fmt.Sprintf("Task %s succeeded, but its result cannot be decoded: %v.", taskID, err)
		return &Error{Code: "result_invalid", Outcome: s.Outcome, Detail: detail, cause: err}
	}
	return nil
}

func toTaskPath(taskID string) string { return "/tasks/" + url.PathEscape(taskID) }
