import { StringDecoder } from 'node:string_decoder';
import type { RunningAttempt } from '@reeve/execution/runtime';

type Write = (chunk: unknown, ...rest: readonly unknown[]) => boolean;

/** Hands what code of this process writes to the attempt that it belongs to, beside where it goes anyway. */
export function captureOutput(speaker: () => RunningAttempt | undefined): void {
  for (const name of ['stdout', 'stderr'] as const) {
    const stream = process[name] as unknown as { write: Write };
    const write = stream.write.bind(stream);
    stream.write = (chunk, ...rest) => {
      const attempt = speaker();
      if (attempt !== undefined && !attempt.ended) attempt.output.write(name, textOf(chunk));
      return write(chunk, ...rest);
    };
  }
}

function textOf(chunk: unknown): string {
  if (typeof chunk === 'string') return chunk;
  return chunk instanceof Uint8Array ? new StringDecoder('utf8').end(Buffer.from(chunk)) : '';
}
