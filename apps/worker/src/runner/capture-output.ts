import { StringDecoder } from 'node:string_decoder';
import type { RunningAttempt } from '@reeve/execution/runtime';

type Write = (chunk: unknown, ...rest: readonly unknown[]) => boolean;

/** Copies everything written to stdout and stderr into the output of the current attempt. */
export function captureOutput(currentAttempt: () => RunningAttempt | undefined): void {
  for (const name of ['stdout', 'stderr'] as const) {
    const stream = process[name] as unknown as { write: Write };
    const write = stream.write.bind(stream);
    stream.write = (chunk, ...rest) => {
      const attempt = currentAttempt();
      if (attempt !== undefined && !attempt.ended) attempt.output.write(name, decodeChunk(chunk));
      // The worker logs the output of this process as plaintext. An empty write still calls the callback.
      return write(attempt?.message.isEncrypted ? '' : chunk, ...rest);
    };
  }
}

function decodeChunk(chunk: unknown): string {
  if (typeof chunk === 'string') return chunk;
  return chunk instanceof Uint8Array ? new StringDecoder('utf8').end(Buffer.from(chunk)) : '';
}
