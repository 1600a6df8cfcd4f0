package reeve

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

type reply struct {
	status int
	body   string
}

// startConsole answers with the replies in order, and repeats the last. The function returns the bodies so far.
func startConsole(t *testing.T, replies ...reply) (string, func() []string) {
	var mu sync.Mutex
	var bodies []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		bodies = append(bodies, string(body))
		w.WriteHeader(replies[0].status)
		_, _ = io.WriteString(w, replies[0].body)
		if len(replies) > 1 {
			replies = replies[1:]
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, func() []string {
		mu.Lock()
		defer mu.Unlock()
		return bodies
	}
}

func connectTo(t *testing.T, replies ...reply) *Client {
	address, _ := startConsole(t, replies...)
	return Connect(address + "#key=secret")
}

func TestResultPollsThroughAFailover(t *testing.T) {
	first, _ := startConsole(t, reply{200, `{"state":"running"}`}, reply{502, "<h1>Down</h1>"})
	second, _ := startConsole(t, reply{200, `{"status":{"outcome":"succeeded","result":{"sum":5}}}`})
	var result struct{ Sum int }
	if err := Connect(first+","+second+"#key=secret").Result(context.Background(), "id", &result); err != nil || result.Sum != 5 {
		t.Fatalf("got %v, %v", result, err)
	}
}

func TestResultReportsWhyThereIsNone(t *testing.T) {
	for code, answer := range map[string]reply{
		"task_failed":    {200, `{"status":{"outcome":"failed","error":{"message":"no stock"}}}`},
		"task_cancelled": {200, `{"status":{"outcome":"cancelled"}}`},
		"result_invalid": {200, `{"status":{"outcome":"succeeded","result":"five"}}`},
		"not_allowed":    {200, `{"status":{"outcome":"succeeded"},"omitted":["result"]}`},
		"task_unknown":   {404, `{"code":"task_unknown"}`},
	} {
		if err := connectTo(t, answer).Result(context.Background(), "id", new(int)); asError(err).Code != code {
			t.Errorf("expected %s; got %v", code, err)
		}
	}
}

func TestResultEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := connectTo(t, reply{200, "{}"}).Result(ctx, "id", nil); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v", err)
	}
}

func TestSendSignalRepeatsItsID(t *testing.T) {
	address, bodies := startConsole(t, reply{503, `{"code":"unreachable"}`}, reply{200, `{"duplicate":true}`})
	client := Connect(address + "#key=secret")
	err := client.SendSignal(context.Background(), "id", Signal{Name: "approve", Payload: 1})
	if sent := bodies(); err != nil || len(sent) != 2 || sent[0] != sent[1] || !strings.Contains(sent[0], `"id":"0`) {
		t.Fatalf("got %v, %v", sent, err)
	}
	err = client.SendSignal(context.Background(), "id", Signal{Name: "approve", Payload: int64(1 << 60)})
	if asError(err).Code != "invalid_argument" {
		t.Fatalf("an unsafe integer got %v", err)
	}
}

func TestCancelFailsOnlyForAnotherOutcome(t *testing.T) {
	for outcome, code := range map[string]string{"cancelled": "", "succeeded": "task_finished"} {
		client := connectTo(t, reply{409, `{"code":"task_finished","outcome":"` + outcome + `"}`})
		if err := client.Cancel(context.Background(), "id", CancelOptions{}); asError(err).Code != code {
			t.Errorf("%s: got %v", outcome, err)
		}
	}
}

func TestSubmitReturnsTheJoinedTask(t *testing.T) {
	client := connectTo(t, reply{200, `{"taskId":"other","joined":true}`})
	if taskID, err := client.Submit(context.Background(), "add", nil, nil); taskID != "other" || err != nil {
		t.Fatalf("got %q, %v", taskID, err)
	}
}

type reportedTask struct {
	Log    string
	Result int
}

// runLoggingTask runs one task behind a proxy with this limit, and returns its report.
func runLoggingTask(t *testing.T, bytesMax int64) reportedTask {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	var assign, finish sync.Once
	reports := make(chan reportedTask, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var poll struct{ Finished []reportedTask }
		if _ = json.NewDecoder(r.Body).Decode(&poll); r.ContentLength > bytesMax {
			w.WriteHeader(413)
			return
		}
		tasks := ""
		if strings.HasSuffix(r.URL.Path, "/turn") {
			assign.Do(func() { tasks = `{"taskId":"id","fence":1,"handler":"talk"}` })
		}
		for _, report := range poll.Finished {
			finish.Do(func() { reports <- report }) // The shutdown may repeat the poll.
			stop()
		}
		_, _ = io.WriteString(w, `{"workerId":"w","lease":"l","leaseMs":30000,"inlineBytesMax":33554432,"tasks":[`+tasks+`]}`)
	}))
	defer server.Close()
	talk := func(_ context.Context, task *Task) (any, error) {
		_, _ = io.WriteString(task.LogWriter(), strings.Repeat("é", 3*logBytesMax))
		task.Logf("page %d", 12)
		return 5, nil
	}
	worker := Worker{Client: Connect(server.URL + "#key=secret"), Handlers: map[string]Handler{"talk": talk}}
	if err := worker.Run(ctx); err != nil {
		t.Fatal(err)
	}
	return <-reports
}

func TestTheEndOfALogIsReportedWithTheResult(t *testing.T) {
	report := runLoggingTask(t, pollBytesMax)
	if report.Result != 5 || len(report.Log) > logBytesMax || !strings.HasSuffix(report.Log, "ééépage 12\n") {
		t.Fatalf("got %d, and a log of %d bytes", report.Result, len(report.Log))
	}
}

func TestALogThatAProxyRefusesDoesNotFailItsTask(t *testing.T) {
	if report := runLoggingTask(t, 1000); report != (reportedTask{Result: 5}) {
		t.Fatalf("got %v", report)
	}
}

func TestADrainFinishesAnAtMostOnceTask(t *testing.T) {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	var assign sync.Once
	var drainingPolls, results atomic.Int32
	gate := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var poll struct {
			Phase    string
			Finished []reportedTask
		}
		_ = json.NewDecoder(r.Body).Decode(&poll)
		results.Add(int32(len(poll.Finished)))
		// The drain time has passed long before the third poll.
		if poll.Phase == "draining" && drainingPolls.Add(1) == 3 {
			close(gate)
		}
		tasks := ""
		if strings.HasSuffix(r.URL.Path, "/turn") {
			assign.Do(func() { tasks = `{"taskId":"a","handler":"charge","attempt":1,"once":true}` })
		}
		_, _ = w.Write([]byte(`{"workerId":"w","lease":"l","leaseMs":30000,"inlineBytesMax":33554432,"tasks":[` + tasks + `]}`))
	}))
	defer server.Close()
	charge := func(own context.Context, _ *Task) (any, error) {
		stop()
		select {
		case <-gate:
			return 1, nil
		case <-own.Done():
			return nil, own.Err()
		}
	}
	worker := Worker{Client: Connect(server.URL + "#key=secret"), Drain: 1, Handlers: map[string]Handler{"charge": charge}}
	if err := worker.Run(ctx); err != nil || results.Load() == 0 {
		t.Fatalf("got %d results, %v", results.Load(), err)
	}
}

func TestSaveStoresNothingAfterAStop(t *testing.T) {
	ctx, stop := context.WithCancel(context.Background())
	task := &Task{worker: &Worker{}, stopped: ctx.Done()}
	stop()
	if err := task.Save(1); !errors.Is(err, context.Canceled) || task.state != nil {
		t.Fatalf("got %v and the state %v", err, task.state)
	}
}
