import { sleep } from '@reeve/base/timers';
import { serveJsonLines } from '../../json-lines/serve-json-lines.ts';

/** One command line of `reeve`. */
export interface CommandLine {
  readonly words: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** A regular expression: when the command has said this, it is told to stop. */
  readonly until?: string;
}

/** What a command ended with, and all that it said. */
export interface CommandEnd {
  readonly exitCode: number | 'still running';
  readonly said: string;
}

interface Program {
  run(words: readonly string[], told: { readonly version: string; readonly stop: AbortSignal }): Promise<number>;
}

/** A command is told to stop after so long, milliseconds, and given up after as long again. */
const PATIENCE_MS = 30_000;

const { run } = (await import(process.argv[2] as string)) as Program;

/**
 * Gives one `reeve` command after the other in this process, whose name the first argument is: to start a process for each
 * takes longer than most of them.
 */
await serveJsonLines(async ({ words, env, until }: CommandLine): Promise<CommandEnd> => {
  Object.assign(process.env, env);
  const stop = new AbortController();
  let said = '';
  const hear = (text: string) => {
    said += text;
    if (until !== undefined && new RegExp(until).test(said)) stop.abort('SIGTERM');
  };
  const restore = [process.stdout, process.stderr].map((stream) => overhear(stream, hear));
  const giveUp = async () => {
    await sleep(PATIENCE_MS, { ref: false });
    stop.abort('SIGTERM');
    await sleep(PATIENCE_MS, { ref: false });
    return 'still running' as const;
  };
  const exitCode = await Promise.race([run(words, { version: '', stop: stop.signal }), giveUp()]);
  for (const back of restore) back();
  return { exitCode, said };
});

/** Takes what is written to a stream, until the function is called that this returns. */
function overhear(stream: NodeJS.WriteStream, hear: (text: string) => void): () => void {
  const { write } = stream;
  stream.setMaxListeners(0);
  stream.write = (chunk: Uint8Array | string, ...rest: readonly unknown[]) => {
    hear(Buffer.from(chunk as string).toString());
    const done = rest.find((one) => typeof one === 'function');
    if (done !== undefined) queueMicrotask(() => done());
    return true;
  };
  return () => {
    stream.write = write;
  };
}
