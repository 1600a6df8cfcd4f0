import type { Client } from '@reeve/client';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { localIdentity } from '@reeve/command/input/local-identity';
import { ago } from '@reeve/command/output/format';
import type { Pausable } from '@reeve/sdk/following';
import { pauseTasks, resumeTasks } from '@reeve/sdk/following';
import type { QueuePause } from '@reeve/tasks';
import { Layout } from '@reeve/tasks';

/** Parsed options of `reeve queues pause` and `reeve handlers pause`. */
export interface RawPause {
  readonly reason?: string;
}

/** Pauses each queue or handler. */
export async function pauseEach(context: Context, all: readonly Pausable[], { reason }: RawPause): Promise<ExitCode> {
  const { output, signal } = context;
  return withEach(context, all, async (client, layout, of) => {
    const paused = await pauseTasks(client, layout, { of, by: localIdentity(), reason, signal });
    await output.show({ ...of, paused }, () => `${targetName(of)}  paused`);
  });
}

/** Resumes each queue or handler. */
export async function resumeEach(context: Context, all: readonly Pausable[]): Promise<ExitCode> {
  const { output, signal } = context;
  return withEach(context, all, async (client, layout, of) => {
    const done = await resumeTasks(client, layout, { of, by: localIdentity(), signal });
    await output.show({ ...of, done }, () => `${targetName(of)}  ${done}`);
  });
}

/** Formats the duration, author and reason of a pause. */
export function pausedFor({ since, by, reason }: QueuePause): string {
  const who = by === undefined ? '' : ` by ${by}`;
  return `for ${ago(since, Date.now())}${who}${reason === undefined ? '' : `: ${reason}`}`;
}

type Change<T> = (client: Client, layout: Layout, one: T) => Promise<void>;

/** Applies a change to each item in turn, in one session. */
export async function withEach<T>(context: Context, all: readonly T[], change: Change<T>): Promise<ExitCode> {
  const layout = new Layout(context.settings.root);
  await withClient(context, async (client) => {
    for (const one of all) await change(client, layout, one);
  });
  return EXIT_CODES.ok;
}

function targetName(of: Pausable): string {
  return 'queue' in of ? of.queue : of.handler;
}
