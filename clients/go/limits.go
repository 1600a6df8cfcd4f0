package reeve

import (
	"time"
)

const (
	resultBytesMax = 32 * 1024 * 1024
	stateBytesMax  = resultBytesMax
	resendPause    = 2 * time.Second
	heldBytesMax   = 128 * 1024 * 1024 // Beyond it, a task keeps its slot while its result waits for the blob store.
	writesBytesMax = 64 * 1024         // Unacknowledged stream writes per task. Beyond it, a write waits.
	finishedMax    = 50                // Finished tasks reported per poll.
	pollBytesMax   = 512 * 1024        // Results, checkpoints and writes per poll. Proxies often refuse more than 1 MiB.
	textBytesMax   = 8_000             // Maximum size of an error message.
	logBytesMax    = 32 * 1024         // The end of a log that is reported.
	noteBytesMax   = 120
	nestingMax     = 1_000 // Levels of arrays and objects in a value.
	waitMs         = 10_000
	callsMax       = 4                // Polls in flight.
	callMax        = 10 * time.Second // After this much silence, the next console is tried.
	submitMax      = 30 * time.Second // Applies if the context has no deadline.
	resultWait     = 20 * time.Second // Below the idle timeout of common proxies.
	transferMax    = 60 * time.Second // An upload or download is repeated after this much silence.
	transfersMax   = 4                // Uploads and downloads in flight.
	smallBytes     = 4 * 1024         // A smaller value is never the cause of a broken connection.
	blameMax       = 20               // See part.blame.
	proxyAdvice    = "Raise the proxy's limit on request bodies (client_max_body_size in nginx), or send less."
)
