package reeve

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
)

// Client is an HTTP API client that fails over between consoles.
type Client struct {
	urls   []string
	key    string
	index  atomic.Int64
	resets atomic.Int64
	http   http.Client
}

// Connect creates a client. List several consoles for failover: "http://a:7338,http://b:7338/#key=...".
func Connect(link string) *Client {
	urls, key, _ := strings.Cut(strings.TrimSpace(link), "#key=")
	client := &Client{key: key}
	for _, address := range strings.Split(urls, ",") {
		client.urls = append(client.urls, strings.Trim(address, "/ "))
	}
	return client
}

type request struct {
	method, path string
	text         []byte
	silenceMax   time.Duration
	isTransfer   bool // Its failure may be due to its value, so it does not switch consoles.
}

func newRequest(method, path string, body any, silenceMax time.Duration) (request, error) {
	text, err := encodeJSON(body)
	if err != nil {
		return request{}, &Error{Detail: err.Error(), Status: 400, Code: "invalid_argument"}
	}
	return request{method: method, path: path, text: text, silenceMax: silenceMax}, nil
}

// sendWithRetry retries a request with backoff until it succeeds, its error is final or the context ends.
func (c *Client) sendWithRetry(ctx context.Context, r request, answer any, isFinal func(error) bool) error {
	for wait := 100 * time.Millisecond; ; wait = wait * 3 / 2 {
		err := c.send(ctx, r, answer)
		if err == nil || isFinal(err) || ctx.Err() != nil {
			return err
		}
		if wait > 5*time.Second {
			wait = 5 * time.Second
		}
		log.Printf("reeve: request failed, retrying in %v: %v", wait, err)
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return err
		}
	}
}

// call encodes and sends one request.
func (c *Client) call(ctx context.Context, silenceMax time.Duration, method, path string, body, answer any) error {
	r, err := newRequest(method, path, body, silenceMax)
	if err != nil {
		return err
	}
	return c.send(ctx, r, answer)
}

// send sends one request. If the console is unavailable, the next request goes to the next console.
func (c *Client) send(ctx context.Context, r request, answer any) error {
	index := c.index.Load()
	err := c.exchange(ctx, c.urls[index%int64(len(c.urls))], r, answer)
	apiErr := asError(err)
	isShared := isFull(err) || apiErr.Code == "blob_store_unavailable" // No other console would do better.
	if err == nil || isShared || (apiErr.Status > 0 && apiErr.Status < 500) {
		c.resets.Store(0)
	} else if !r.isTransfer && !errors.Is(ctx.Err(), context.Canceled) && (!isReset(err) || c.resets.Add(1) > 1) {
		// A single reset may only be a stale keep-alive connection, so the same console gets one more chance.
		c.index.CompareAndSwap(index, index+1)
		c.resets.Store(0)
	}
	return err
}

func (c *Client) exchange(ctx context.Context, address string, r request, answer any) error {
	limited, end := context.WithCancel(ctx)
	defer end()
	silence := time.AfterFunc(r.silenceMax, end)
	defer silence.Stop()
	watch := func(body io.Reader) io.ReadCloser {
		return io.NopCloser(progressReader{body, func() { silence.Reset(r.silenceMax) }})
	}
	sent, err := http.NewRequestWithContext(limited, r.method, address+"/api/v1"+r.path, watch(bytes.NewReader(r.text)))
	if err != nil {
		return &Error{Detail: err.Error(), Status: 400}
	}
	sent.ContentLength = int64(len(r.text))
	sent.GetBody = func() (io.ReadCloser, error) { return watch(bytes.NewReader(r.text)), nil }
	if len(r.text) == 0 {
		sent.Body, sent.GetBody = http.NoBody, nil
	}
	sent.Header.Set("Authorization", "Bearer "+c.key)
	sent.Header.Set("Content-Type", "application/json")
	var received []byte
	response, err := c.http.Do(sent)
	if err == nil {
		defer response.Body.Close()
		received, err = io.ReadAll(watch(response.Body))
		if response.StatusCode >= 400 {
			return toError(response, received, len(r.text))
		}
	}
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		return fmt.Errorf("%s was silent for %v", address, r.silenceMax)
	} else if err != nil || response.StatusCode == http.StatusNoContent {
		return err
	}
	if answer == nil {
		answer = new(json.RawMessage) // Still parse the body: a proxy's web page must not pass for success.
	}
	return json.Unmarshal(received, answer)
}

type progressReader struct {
	reader io.Reader
	onRead func()
}

func (p progressReader) Read(buffer []byte) (int, error) {
	defer p.onRead()
	return p.reader.Read(buffer)
}
