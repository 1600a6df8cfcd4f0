import { sleep } from '@reeve/base/timers';
import { serveJsonLines } from '../../json-lines/serve-json-lines.ts';

/** A `reeve` command to run. */
export interface CommandLine {
  readonly words: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** A regular expression. The command is stopped when its output matches. */
  readonly until?: string;
}

/** A command's exit code and combined output. */
export interface CommandEnd {
  readonly exitCode: number | 'still running';
  readonly said: string;
}

interface Program {
  run(words: readonly string[], told: { readonly version: string; readonly stop: AbortSignal }): Promise<number>;
}

/** A command is stopped after this time, and abandoned after twice this time. */
const COMMAND_TIMEOUT_MS = 30_000;

const { run } = (await import(process.argv[2] as string)) as Program;

/**
 * Runs `reeve` commands one at a time in this process, because starting a process takes longer than most commands. The
 * first argument is the module that exports `run`.
 */
await serveJsonLines(async ({ words, env, until }: CommandLine): Promise<CommandEnd> => {
  Object.assign(process.env, env);
  const stop = new AbortController();
  let said = '';
  const onOutput = (text: string) => {
    said += text;
    if (until !== undefined && new RegExp(until).test(said)) stop.abort('SIGTERM');
  };
  const restore = [process.stdout, process.stderr].map((stream) => capture(stream, onOutput));
  const giveUp = async () => {
    await sleep(COMMAND_TIMEOUT_MS, { ref: false });
    stop.abort('SIGTERM');
    await sleep(COMMAND_TIMEOUT_MS, { ref: false });
    return 'still running' as const;
  };
  const exitCode = await Promise.race([run(words, { version: '', stop: stop.signal }), giveUp()]);
  for (const restoreStream of restore) restoreStream();
  return { exitCode, said };
});

/** Captures a stream's output until the returned function is called. */
function capture(stream: NodeJS.WriteStream, onOutput: (text: string) => void): () => void {
  const { write } = stream;
  stream.setMaxListeners(0);
  stream.write = (chunk: Uint8Array | string, ...rest: readonly unknown[]) => {
    onOutput(Buffer.from(chunk as string).toString());
    const done = rest.find((one) => typeof one === 'function');
    if (done !== undefined) queueMicrotask(() => done());
    return true;
  };
  return () => {
    stream.write = write;
  };
}
