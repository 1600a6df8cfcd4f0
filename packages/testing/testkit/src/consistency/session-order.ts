import { formatZxid } from '@reeve/base';
import type { Operation } from './history.ts';
import type { RegisterAction, RegisterAnswer } from './versioned-register.ts';

type RegisterOperation = Operation<RegisterAction, RegisterAnswer>;

/** A write that appears in the history, identified by its zxid. */
interface KnownWrite {
  readonly zxid: number;
  readonly key: string;
  readonly value: string;
  readonly version: number;
}

/**
 * Checks the per-session guarantees, which also hold for local reads: writes apply in the order they were sent, and
 * reads are monotonic. Uses the zxids in the responses. Returns one message per violation.
 */
export function sessionOrderFaults(history: readonly RegisterOperation[]): readonly string[] {
  const inOrder = history.toSorted((a, b) => a.calledAt - b.calledAt);
  const { writes, faults } = knownWrites(inOrder);
  const seen = new Map<string, number>();
  for (const operation of inOrder) {
    const observed = findWrite(operation);
    if (observed === undefined) continue;
    const before = seen.get(operation.client) ?? 0;
    const fault = operation.action.op === 'read' ? readFault(observed, before, writes) : writeFault(observed, before);
    if (fault !== undefined) faults.push(`${operation.client}: ${fault}`);
    seen.set(operation.client, Math.max(before, observed.zxid));
  }
  return faults;
}

/** Returns the write that a response reveals: the client's own, or the one whose value it read. */
function findWrite({ key, action, answer }: RegisterOperation): KnownWrite | undefined {
  if (answer === undefined || !('zxid' in answer)) return undefined;
  const value = answer.kind === 'holds' ? answer.value : 'value' in action ? action.value : '';
  return { zxid: answer.zxid, key, value, version: answer.version };
}

/** Collects the zxids of all observed writes by key. Two different writes with one zxid are a violation. */
function knownWrites(history: readonly RegisterOperation[]) {
  const byZxid = new Map<number, KnownWrite>();
  const faults: string[] = [];
  for (const write of history.map(findWrite)) {
    if (write === undefined) continue;
    const other = byZxid.get(write.zxid);
    if (other === undefined) byZxid.set(write.zxid, write);
    else if (describeWrite(other) !== describeWrite(write))
      faults.push(`two writes are one: ${describeWrite(other)} and ${describeWrite(write)}`);
  }
  const writes = new Map<string, number[]>();
  for (const [zxid, { key }] of [...byZxid].sort(([a], [b]) => a - b)) {
    writes.getOrInsert(key, []).push(zxid);
  }
  return { writes, faults };
}

function writeFault(observed: KnownWrite, before: number): string | undefined {
  return observed.zxid > before
    ? undefined
    : `${describeWrite(observed)} is not after ${formatZxid(before)}, which it had seen before`;
}

function readFault(observed: KnownWrite, before: number, writes: ReadonlyMap<string, readonly number[]>) {
  const latest = lastUpTo(before, writes.get(observed.key) ?? []);
  if (latest <= observed.zxid) return undefined;
  return `read ${describeWrite(observed)}, which ${formatZxid(latest)} had replaced, after it had seen ${formatZxid(before)}`;
}

/** Returns the largest number that is at most `bound`, or 0 if there is none. */
function lastUpTo(bound: number, ascending: readonly number[]): number {
  let low = 0;
  let high = ascending.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((ascending[middle] as number) <= bound) low = middle + 1;
    else high = middle;
  }
  return ascending[low - 1] ?? 0;
}

function describeWrite({ key, value, version, zxid }: KnownWrite): string {
  return `${key} "${value}" version ${version} at ${formatZxid(zxid)}`;
}
