import { decodeWorkerAnnouncement } from '@reeve/sdk/following';
import { Layout, type WorkerRecord } from '@reeve/tasks';
import { baseName } from '@reeve/wire';
import { type Context, openClient } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { count } from '../../output/format.ts';
import type { Output } from '../../output/output.ts';
import { type Change, Changes } from '../../znodes/changes.ts';

/** `reeve workers --watch`: who is there, and who comes, changes and goes, until Ctrl-C. */
export async function watchWorkers(context: Context): Promise<ExitCode> {
  const { output, signal, settings } = context;
  const root = new Layout(settings.root).workers;
  const changes = new Changes({ root, depth: 1, data: 'kept', open: () => openClient(context), signal });
  for await (const change of changes.read()) {
    if (!('path' in change)) await tellCourse(output, change);
    else if (change.path !== root) await tellWorker(output, change);
  }
  return output.gone.aborted ? EXIT_CODES.ok : EXIT_CODES.interrupted;
}

type OfZnode = Extract<Change, { readonly path: string }>;

async function tellCourse(output: Output, change: Exclude<Change, OfZnode>): Promise<void> {
  if (output.format === 'json') return output.json({ kind: change.kind, at: Date.now() });
  const following = 'These are all for now; changes follow. Ctrl-C ends it.';
  output.note(output.colors.dim(change.kind === 'ready' ? following : 'No coordinator is in touch; waiting.'));
}

const KINDS = { created: 'joined', changed: 'changed', deleted: 'left' } as const;

async function tellWorker(output: Output, change: OfZnode): Promise<void> {
  const at = Date.now();
  const kind = KINDS[change.kind];
  const workerId = baseName(change.path);
  const says = 'znode' in change && change.znode !== undefined ? decodeWorkerAnnouncement(change.znode.data) : {};
  await output.show({ kind, workerId, at, ...says }, () => {
    const { green, yellow, red } = output.colors;
    const paint = { joined: green, changed: yellow, left: red }[kind];
    const facts = says.record ? `  ${factsOf(says.record)}` : (says.problem ?? '');
    return `${new Date(at).toTimeString().slice(0, 8)}  ${paint(kind.padEnd(7))}  ${workerId}${facts}`;
  });
}

function factsOf({ host, pid, slots, phase, queues }: WorkerRecord): string {
  return `${phase}, ${count(slots, 'slot')}, queues ${queues.join(', ')}; pid ${pid} on ${host}`;
}
