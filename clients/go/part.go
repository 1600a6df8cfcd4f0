package reeve

import (
	"fmt"
)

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
