import { hostname } from 'node:os';
import { inNamespace } from '@reeve/access';
import { codeOf } from '@reeve/base';
import type { AuditWriter } from '@reeve/task-store/audit';
import type { AuditEvent } from '@reeve/tasks/audit';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { getSession, type Session } from '../connection/session-access.ts';
import { ReeveError } from '../reeve-error.ts';

/** Nothing was attempted. */
const INVALID = ['invalid_argument', 'invalid_task', 'invalid_schedule'];

/** By the root of their namespace. */
type Writers = Map<string, Promise<AuditWriter>>;

const writersByConnection = new WeakMap<ReconnectingClient, Writers>();

export interface AuditedCall<Result> extends Pick<AuditEvent, 'action' | 'object' | 'call' | 'about'> {
  readonly by?: string | undefined;
  /** Returns false for a call that has changed nothing. Applications repeat some calls on every start. */
  readonly isChange?: (result: Result) => boolean;
}

interface Target extends Session {
  /** Whether the connection may belong to another namespace than `layout`. */
  readonly mayBeForeign?: boolean;
}

/** Records the changes that are made through a connection from now on. */
export function enableAudit(connection: ReconnectingClient): void {
  writersByConnection.set(connection, new Map());
}

/** For the CLI and the console, which record their changes themselves, with more facts. */
export function withoutAudit<Reeve extends object>(reeve: Reeve): Reeve {
  writersByConnection.delete(getSession(reeve).connection);
  return reeve;
}

/** Returns undefined if there is nothing to wait for. */
export function closeAudit(connection: ReconnectingClient): Promise<unknown> | undefined {
  const writers = [...(writersByConnection.get(connection)?.values() ?? [])];
  writersByConnection.delete(connection);
  return writers.length === 0 ? undefined : Promise.all(writers.map(async (writer) => (await writer).close()));
}

/** Runs a change and records its outcome. The audit log never makes a change fail. */
export async function audited<Result>(
  target: Target,
  { by, isChange, ...facts }: AuditedCall<NoInfer<Result>>,
  change: () => Promise<Result>,
): Promise<Result> {
  const opening = openWriter(target);
  if (opening === undefined) return change();
  const event = { ...facts, by: toAuthor(by), unverified: true } as const;
  try {
    const result = await change();
    if (isChange?.(result) !== false) await (await opening).add(event);
    return result;
  } catch (error) {
    const isDenied = error instanceof ReeveError && error.facts.reason === 'no_auth';
    const reason = isDenied ? 'no_auth' : (codeOf(error) ?? 'error');
    const [writer, { toOutcome }] = await Promise.all([opening, import('@reeve/tasks/audit')]);
    // The caller may have run out of time already.
    if (!INVALID.includes(reason)) void writer.add({ ...event, outcome: toOutcome(reason), reason });
    throw error;
  }
}

/** Records an event that has happened. */
export async function recordEvent(
  target: Target,
  { by, ...facts }: Omit<AuditEvent, 'by'> & Pick<AuditedCall<unknown>, 'by'>,
): Promise<void> {
  await (await openWriter(target))?.add({ ...facts, by: toAuthor(by), unverified: true });
}

/** The name under which a change of the SDK is recorded. */
export function toAuthor(by: unknown): string {
  return typeof by === 'string' ? by : `sdk@${hostname()}`;
}

function openWriter({ connection, layout, mayBeForeign = false }: Target): Promise<AuditWriter> | undefined {
  return writersByConnection.get(connection)?.getOrInsertComputed(layout.root, async () => {
    // Most applications never load it.
    const { AuditWriter } = await import('@reeve/task-store/audit');
    return new AuditWriter({
      withClient: (work) =>
        connection.run(async (client, request) =>
          work(mayBeForeign ? await inNamespace(client, layout.root, request) : client),
        ),
      layout,
    });
  });
}
