import { formatDuration } from '@reeve/base';
import { type Context, withReeve } from '@reeve/command/context';
import { localIdentity } from '@reeve/command/input/local-identity';
import { type Column, renderTable } from '@reeve/command/output/table';
import type { Breaker, BreakerSubject } from '@reeve/sdk';
import { type BreakerTarget, describeOpenBreaker } from '@reeve/tasks';
import { warnUnlessLoaded } from './handlers-actions.ts';

export type Kind = BreakerTarget['kind'];

/** Parsed options of `reeve breakers set`. */
export interface RawBreaker {
  readonly failures?: number;
  readonly backoff?: number;
  readonly backoffMax?: number;
}

const COLUMNS: readonly Column<Breaker>[] = [
  { head: 'KIND', text: ({ kind }) => kind },
  { head: 'NAME', text: ({ name }) => name },
  { head: 'FAILURES', text: ({ failures }) => String(failures), align: 'right' },
  {
    head: 'BACKOFF',
    text: ({ backoffMs, backoffMaxMs }) => `${formatDuration(backoffMs)} to ${formatDuration(backoffMaxMs)}`,
  },
  { head: 'STATE', text: ({ open }) => (open.length === 0 ? 'closed' : 'open') },
];

export async function listBreakers(context: Context): Promise<void> {
  const { output, signal } = context;
  const all = await withReeve(context, (reeve) => reeve.breakers.list({ signal }));
  const open = all.flatMap((breaker) => breaker.open.map((one) => describeOpenBreaker(one, Date.now())));
  if (output.format === 'json') for (const breaker of all) await output.json(breaker);
  else if (all.length > 0) for (const text of [renderTable(COLUMNS, all, output), ...open]) await output.line(text);
  else output.note('No handler or key has a circuit breaker. Set one with "reeve breakers set handler NAME".');
}

export async function setBreaker(context: Context, target: BreakerTarget, raw: RawBreaker): Promise<void> {
  const { output, signal } = context;
  const options = {
    failures: raw.failures,
    backoff: raw.backoff,
    backoffMax: raw.backoffMax,
    by: localIdentity(),
    signal,
  };
  const set = await withReeve(context, (reeve) => reeve.breakers.set(toSubject(target), options));
  await output.show(set, () => `${target.name}  circuit breaker set`);
  if (target.kind === 'handler') await warnUnlessLoaded(context, [target.name]);
}

export async function closeBreaker(context: Context, target: BreakerTarget): Promise<void> {
  const { output, signal } = context;
  const closed = await withReeve(context, (reeve) => reeve.breakers.close(toSubject(target), { signal }));
  await output.show({ ...target, closed }, () => `${target.name}  ${closed === 0 ? 'was not open' : 'closed'}`);
}

export async function removeBreaker(context: Context, target: BreakerTarget): Promise<void> {
  const { output, signal } = context;
  const options = { by: localIdentity(), signal };
  const removed = await withReeve(context, (reeve) => reeve.breakers.remove(toSubject(target), options));
  const done = removed ? 'circuit breaker removed' : 'had no circuit breaker';
  await output.show({ ...target, removed }, () => `${target.name}  ${done}`);
}

function toSubject({ kind, name }: BreakerTarget): BreakerSubject {
  return kind === 'key' ? { key: name } : { handler: name };
}
