import { timeoutSignal } from '@reeve/base/timers';
import { usageError } from '@reeve/command/cli-error';
import { type Context, openClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { count, formatClock } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import { type Change, Changes } from '../../znodes/changes.ts';
import { dataLine, toDataText } from '../../znodes/data-text.ts';
import { about } from '../../znodes/znode-error.ts';
import { znodePath } from '../../znodes/znode-path.ts';
import { REPLY_BYTES_MAX } from './read.ts';

/** Parsed options of `reeve znode watch`. */
export interface RawWatch {
  readonly depth?: number;
  readonly names?: true;
  readonly data?: true;
  readonly initial?: true;
  readonly count?: number;
  readonly timeout?: number;
}

/** `reeve znode watch`: runs until Ctrl-C, `--count` changes or `--timeout`. */
export async function watchZnodes(context: Context, text: string, raw: RawWatch): Promise<ExitCode> {
  const root = znodePath(text);
  if (raw.names && raw.data) throw usageError('--names cannot be combined with --data');
  const { output } = context;
  const timeUp = raw.timeout === undefined ? new AbortController().signal : timeoutSignal(raw.timeout);
  const signal = AbortSignal.any([context.signal, timeUp]);
  const open = () => openClient(context, { replyBytesMax: REPLY_BYTES_MAX });
  const changes = new Changes({ root, depth: raw.depth, data: raw.names ? 'ignored' : 'kept', open, signal });
  const read = changes.read();
  let left = raw.count ?? Number.POSITIVE_INFINITY;
  let isLoaded = false;
  for (let next = await about(root, read.next()); next.done !== true; next = await about(root, read.next())) {
    const change = next.value;
    if (change.kind === 'ready' || change.kind === 'stale') {
      if (change.kind === 'ready') isLoaded = true;
      await printState(output, change, root);
    } else if (isLoaded || raw.initial) {
      await printChange(output, change, raw);
      left -= 1;
    }
    if (left <= 0) {
      await read.return(undefined);
      return EXIT_CODES.ok;
    }
  }
  if (timeUp.aborted && !context.signal.aborted) return EXIT_CODES.timedOut;
  return output.gone.aborted ? EXIT_CODES.ok : EXIT_CODES.interrupted;
}

type WatchState = Extract<Change, { readonly kind: 'ready' | 'stale' }>;

async function printState(output: Output, change: WatchState, root: string): Promise<void> {
  if (output.format === 'json') return output.json({ ...change, at: Date.now() });
  const following = () => `Watching ${root}: ${count((change as { znodes: number }).znodes, 'znode')}.`;
  output.note(
    output.colors.dim(change.kind === 'stale' ? 'Disconnected from the coordinator; reconnecting.' : following()),
  );
}

const MARKS = { created: '+', changed: '*', deleted: '-' } as const;

async function printChange(output: Output, change: Exclude<Change, WatchState>, { data }: RawWatch): Promise<void> {
  const { kind, path } = change;
  const at = Date.now();
  const znode = 'znode' in change ? change.znode : undefined;
  const facts = znode === undefined ? {} : { ...toDataText(znode.data), stat: znode.stat };
  await output.show({ kind, path, at, ...facts }, () => {
    const paint = { created: output.colors.green, changed: output.colors.yellow, deleted: output.colors.red }[kind];
    const shown = data && znode !== undefined ? `  ${dataLine(znode.data)}` : '';
    return `${formatClock(at)}  ${paint(`${MARKS[kind]} ${path}`)}${shown}`;
  });
}
