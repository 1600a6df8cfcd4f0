// The Go test worker. Its handlers match those of sdk_handlers.py.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"example.org/abroad/reeve"
)

type pair struct{ A, B int }

func main() {
	client := reeve.Connect(os.Getenv("REEVE_CONSOLE"))
	handlers := map[string]reeve.Handler{
		"add": func(_ context.Context, task *reeve.Task) (any, error) {
			time.Sleep(20 * time.Millisecond)
			var numbers pair
			err := json.Unmarshal(task.Payload, &numbers)
			return numbers.A + numbers.B, err
		},
		"note": func(_ context.Context, task *reeve.Task) (any, error) {
			ledger, err := os.OpenFile(os.Getenv("LEDGER"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
			if err != nil {
				return nil, err
			}
			defer ledger.Close()
			_, err = fmt.Fprintln(ledger, task.TaskID)
			time.Sleep(20 * time.Millisecond)
			return nil, err
		},
		"steps": func(_ context.Context, task *reeve.Task) (any, error) {
			done := 0
			if task.Saved != nil {
				_ = json.Unmarshal(task.Saved, &done)
			}
			done++
			task.Progress(float64(done)/3, fmt.Sprintf("step %d", done))
			task.Save(done)
			for index := 0; index < 30; index++ {
				_ = task.Write("out", fmt.Sprintf("%d.%-5000d", done, index))
			}
			_ = task.Publish(done)
			if done < 3 {
				return nil, &reeve.Error{Detail: fmt.Sprintf("after step %d", done), TryAfterMs: 50}
			}
			return map[string]int{"done": done, "attempt": task.Attempt}, nil
		},
		"later": func(_ context.Context, task *reeve.Task) (any, error) {
			later := &reeve.RetryAfter{Delay: 10 * time.Millisecond, Key: "api"}
			if task.Deferrals == 1 {
				_ = json.Unmarshal(task.Payload, &later.Header)
			}
			if task.Deferrals < 2 {
				return nil, fmt.Errorf("wrapped: %w", later)
			}
			return task.Deferrals, nil
		},
		"hopeless": func(context.Context, *reeve.Task) (any, error) {
			return nil, &reeve.Error{Detail: "there is no such file", Again: "never"}
		},
		"patient": func(ctx context.Context, task *reeve.Task) (any, error) {
			task.Save("begun")
			task.Progress(0.5, "waiting")
			<-ctx.Done()
			return nil, ctx.Err()
		},
		"hoard": func(ctx context.Context, task *reeve.Task) (any, error) {
			if task.Saved == nil {
				task.Save(strings.Repeat("x", 60_000))
				<-ctx.Done()
			}
			return len(task.Saved) - 2, nil
		},
		"unfit": func(_ context.Context, task *reeve.Task) (any, error) {
			if string(task.Payload) == `"state"` {
				task.Save(int64(1<<60 + 1))
			}
			return int64(1<<60 + 1), nil
		},
		"nested": func(_ context.Context, task *reeve.Task) (any, error) {
			var given struct {
				As     string
				Levels int
			}
			_ = json.Unmarshal(task.Payload, &given)
			var value any = json.RawMessage(`"a\ud800b"`)
			for level := 0; level < given.Levels; level++ {
				value = []any{value}
			}
			switch given.As {
			case "chunk":
				return nil, task.Write("out", value)
			case "state": // A panic in another goroutine would end the process.
				saved := make(chan struct{})
				go func() {
					task.Save(value)
					close(saved)
				}()
				<-saved
				return nil, nil
			}
			return value, nil
		},
		"sized": func(_ context.Context, task *reeve.Task) (any, error) {
			var sizes struct {
				Chunk, Save, Result int
				Resumes             bool
			}
			if err := json.Unmarshal(task.Payload, &sizes); err != nil || task.Saved != nil {
				return task.Saved, err
			}
			if sizes.Chunk > 0 {
				_ = task.Write("out", strings.Repeat("c", sizes.Chunk))
			}
			if sizes.Save > 0 {
				task.Save(strings.Repeat("s", sizes.Save))
			}
			if sizes.Resumes {
				return nil, errors.New("again")
			}
			return strings.Repeat("r", sizes.Result), nil
		},
		"submit": func(ctx context.Context, task *reeve.Task) (any, error) {
			var given struct {
				Link    string
				Options map[string]any
			}
			_ = json.Unmarshal(task.Payload, &given)
			target := client
			if given.Link != "" {
				short, end := context.WithTimeout(ctx, 500*time.Millisecond)
				defer end()
				ctx, target = short, reeve.Connect(given.Link)
			}
			id, err := target.Submit(ctx, "none", nil, given.Options)
			if apiErr := (&reeve.Error{}); errors.As(err, &apiErr) {
				return map[string]string{"id": id, "code": apiErr.Code}, nil
			}
			return map[string]string{"id": id}, err
		},
		"child": func(ctx context.Context, task *reeve.Task) (any, error) {
			return client.Submit(ctx, "add", task.Payload, map[string]any{"queue": os.Getenv("QUEUE")})
		},
	}
	options := map[string]any{"queues": []string{os.Getenv("QUEUE")}, "leaseMs": number("LEASE_MS", 4000), "name": os.Getenv("NAME")}
	worker := reeve.Worker{Client: client, Handlers: handlers, Slots: number("SLOTS", 4), Options: options}
	if err := worker.Run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func number(name string, otherwise int) int {
	if given, err := strconv.Atoi(os.Getenv(name)); err == nil {
		return given
	}
	return otherwise
}
