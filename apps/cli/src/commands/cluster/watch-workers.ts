import { type Context, openClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { count, formatClock } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import { decodeWorkerAnnouncement } from '@reeve/sdk/following';
import { Layout, type WorkerRecord } from '@reeve/tasks';
import { baseName } from '@reeve/wire';
import { type Change, Changes } from '../../znodes/changes.ts';

/** `reeve workers --watch`: prints the current workers, then each change, until Ctrl-C. */
export async function watchWorkers(context: Context): Promise<ExitCode> {
  const { output, signal, settings } = context;
  const root = new Layout(settings.root).workers;
  const changes = new Changes({ root, depth: 1, data: 'kept', open: () => openClient(context), signal });
  for await (const change of changes.read()) {
    if (!('path' in change)) await printConnectionState(output, change);
    else if (change.path !== root) await printWorkerChange(output, change);
  }
  return output.gone.aborted ? EXIT_CODES.ok : EXIT_CODES.interrupted;
}

type ZnodeChange = Extract<Change, { readonly path: string }>;

async function printConnectionState(output: Output, change: Exclude<Change, ZnodeChange>): Promise<void> {
  if (output.format === 'json') return output.json({ kind: change.kind, at: Date.now() });
  const following = 'Watching for changes. Press Ctrl-C to stop.';
  output.note(
    output.colors.dim(change.kind === 'ready' ? following : 'Disconnected from the coordinator; reconnecting.'),
  );
}

const KINDS = { created: 'joined', changed: 'changed', deleted: 'left' } as const;

async function printWorkerChange(output: Output, change: ZnodeChange): Promise<void> {
  const at = Date.now();
  const kind = KINDS[change.kind];
  const workerId = baseName(change.path);
  const decoded = 'znode' in change && change.znode !== undefined ? decodeWorkerAnnouncement(change.znode.data) : {};
  await output.show({ kind, workerId, at, ...decoded }, () => {
    const { green, yellow, red } = output.colors;
    const paint = { joined: green, changed: yellow, left: red }[kind];
    const facts = decoded.record ? `  ${formatWorker(decoded.record)}` : (decoded.problem ?? '');
    return `${formatClock(at)}  ${paint(kind.padEnd(7))}  ${workerId}${facts}`;
  });
}

function formatWorker({ host, pid, slots, phase, queues }: WorkerRecord): string {
  return `${phase}, ${count(slots, 'slot')}, queues ${queues.join(', ')}; pid ${pid} on ${host}`;
}
