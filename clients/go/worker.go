package reeve

import (
	"context"
	"crypto/rand"
	"log"
	"math"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// protocol is the number that the worker shares with its consoles.
const protocol = 2

// Worker polls a console for tasks and runs each in a goroutine.
type Worker struct {
	Client   *Client
	Handlers map[string]Handler
	Slots    int            // Maximum concurrent tasks. Default: 4.
	Drain    time.Duration  // Graceful shutdown timeout, except for at-most-once tasks. Default: 30 s.
	Options  map[string]any // Fields of POST /workers: queues, name, labels, leaseMs.

	mu             sync.Mutex
	tasks          map[string]*Task
	wake           chan struct{}
	transfers      chan struct{}
	path, lease    string
	inlineBytesMax int // A larger value gets its own request.
	pollBytesMax   int // Shrinks when polls fail, until the value at fault travels alone.
	renewals       int
	polls          int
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
	registration := map[string]any{"protocol": protocol, "host": host, "pid": os.Getpid(), "slots": w.Slots, "handlers": handlers}
	for name, value := range w.Options {
		registration[name] = value
	}
	register, err := newRequest("POST", "/workers", registration, callMax)
	if err != nil {
		return err
	}
	w.wake, w.transfers, w.pollBytesMax = make(chan struct{}, 1), make(chan struct{}, transfersMax), pollBytesMax
	for ctx.Err() == nil {
		received, sent := answer{}, time.Now()
		err := w.Client.sendWithRetry(ctx, register, &received, isPermanent)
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

// renew takes over the lease of a response, and returns when it expires.
func (w *Worker) renew(received answer, sent time.Time) time.Time {
	w.withLock(func() { w.lease, w.inlineBytesMax, w.renewals = received.Lease, received.InlineBytesMax, w.renewals+1 })
	return sent.Add(time.Duration(received.LeaseMs) * time.Millisecond)
}

// pollLoop polls until the worker has drained or its lease expires.
func (w *Worker) pollLoop(ctx context.Context, registered answer, sent time.Time) error {
	path, shutdown, drained := "/workers/"+registered.WorkerID, ctx.Done(), time.Time{}
	w.withLock(func() { w.tasks, w.path = map[string]*Task{}, path })
	all, end := context.WithCancel(context.Background())
	defer end() // The lease is gone, so cancel the running tasks.
	until := w.renew(registered, sent)
	calls := make(chan struct{}, callsMax+1) // One extra poll announces the shutdown.
	hasFailed := false
	for time.Now().Before(until) {
		if ctx.Err() != nil && shutdown != nil {
			shutdown, drained = nil, time.Now().Add(w.Drain)
		}
		if shutdown == nil && (len(w.tasks) == 0 || time.Now().After(drained) && !w.hasOnceTask()) {
			end() // Unfinished tasks are about to be reassigned.
			return w.Client.call(context.Background(), callMax, "DELETE", path, map[string]any{"lease": w.lease}, nil)
		}
		// After a failure, a poll without values secures the lease. Chance keeps the polls with values from always
		// meeting the same dead console behind a load balancer.
		isBare := hasFailed && (time.Until(until).Milliseconds() < registered.LeaseMs/2 || flipCoin())
		poll := w.buildPoll(isBare)
		if shutdown == nil {
			poll.Phase, poll.Free = "draining", 0
			poll.limitWait(1000)
		}
		sent, answers, wake := time.Now(), make(chan answer, 1), w.wake
		calls <- struct{}{}
		// Keep the timeout short enough that the lease survives a failover to the next console.
		left := until.Sub(sent)
		poll.limitWait(int(math.Max(0, float64(left.Milliseconds()/3))))
		if len(calls) >= callsMax || hasFailed || len(poll.carried) > 0 {
			poll.WaitMs = 0
		}
		if poll.WaitMs == 0 {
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
			if hasFailed = received.err != nil; !hasFailed {
				until = w.renew(received, sent)
				w.acknowledge(poll, received.Unstored)
				w.applyResponse(all, received)
			} else if asError(received.err).Code == "worker_gone" {
				return nil
			} else if !w.recoverFrom(poll, received.err) {
				return received.err
			}
		}
	}
	return nil
}

// hasOnceTask reports whether leaving now would lose a task, because it cannot run again.
func (w *Worker) hasOnceTask() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, task := range w.tasks {
		if task.Once {
			return true
		}
	}
	return false
}

func flipCoin() bool {
	coin := []byte{0}
	_, _ = rand.Read(coin)
	return coin[0]%2 == 0
}
