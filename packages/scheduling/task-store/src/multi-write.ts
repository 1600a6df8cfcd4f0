import { chunkBySize, eachLimited } from '@reeve/base';
import { type Coordination, MULTI_BYTES_TARGET, type RequestOptions, type TransactionPart } from '@reeve/client';
import type { Refusal } from '@reeve/tasks';
import { readParts } from './reads/read-records.ts';

/** Maximum number of items per multi. */
const BATCH_ITEMS_MAX = 500;
/** Half of the 1 MB request limit. On Apache ZooKeeper, only a rare multi that is better not split is this large. */
const LARGE_MULTI_BYTES = 512 * 1024;
/** The largest item that can be written at all, with room for a fence. */
export const ITEM_BYTES_MAX = 1_000_000;
/** Maximum concurrent multis per call. Full ones fill the client's window of 1 MiB. */
export const REQUESTS_IN_FLIGHT = 16;
const LARGE_REQUESTS_IN_FLIGHT = 4;
/**
 * A multi reports only its first refusal, so each one costs a round trip. After this many, the other items are likely to be
 * refused too, as when a committed multi is repeated because its reply was lost.
 */
const SEPARATE_REFUSALS_MAX = 8;
/** Maximum concurrent multis of one item each, per full multi that they replace. */
const SINGLE_ITEMS_IN_FLIGHT = 64;

/** Errors caused by one znode's state. Any other error, such as an ACL or quota, fails the whole write. */
const refusalCodes: ReadonlySet<string> = new Set(['node_exists', 'no_node', 'bad_version', 'not_empty']);

/** Items to write. Each item's operations are atomic, and share a multi with as many other items as fit. */
export interface MultiWrite<T> {
  readonly items: readonly T[];
  toParts(item: T): readonly TransactionPart[];
  /** Starts every multi, for example with a fence. If it is rejected, the whole write fails with that error. */
  readonly prefix?: readonly TransactionPart[];
  /** Ends every multi. If it is rejected, the whole write fails with that error. */
  readonly suffix?: readonly TransactionPart[];
  /** Sends one multi at a time, so that the items commit in order even when the connection breaks. */
  readonly ordered?: boolean;
  /** Makes `quota_exceeded` the refusal of an item, instead of failing the whole write. */
  readonly skipsWhenFull?: boolean;
  /** Likewise for `no_auth`. */
  readonly skipsDenied?: boolean;
  /** Likewise for `throttled_op`, if it is about one operation. */
  readonly skipsThrottled?: boolean;
}

/** `writeMulti` with its client, and with the fence of a primary. */
export type WriteItems = <T>(
  batch: Omit<MultiWrite<T>, 'prefix' | 'suffix'>,
  options?: RequestOptions,
) => Promise<Refusals>;

type Written = { readonly index: number; readonly parts: readonly TransactionPart[] };

/** Indexed by item. Undefined for an item that was written. */
export type Refusals = readonly (Refusal | undefined)[];

/**
 * Writes all items and returns each one's refusal, if any. A multi that fails on an item is repeated without it, so a
 * bad item costs two more requests and never affects its neighbours. Any other error, such as a lost connection or a
 * fence, rejects the call. The outcome is then unknown, and only an idempotent write may be repeated.
 */
export async function writeMulti<T>(
  client: Coordination,
  batch: MultiWrite<T>,
  options?: RequestOptions,
): Promise<Refusals> {
  const refusals: Target['refusals'] = new Array(batch.items.length).fill(undefined);
  const codes = new Set(refusalCodes);
  if (batch.skipsWhenFull === true) codes.add('quota_exceeded');
  if (batch.skipsDenied === true) codes.add('no_auth');
  if (batch.skipsThrottled === true) codes.add('throttled_op');
  const { prefix = [], suffix = [] } = batch;
  const target = { client, prefix, suffix, codes, options, refusals, isOrdered: batch.ordered === true };
  const [bytesMax, inFlightMax] = client.isServerGuarded
    ? [LARGE_MULTI_BYTES, LARGE_REQUESTS_IN_FLIGHT]
    : [MULTI_BYTES_TARGET, REQUESTS_IN_FLIGHT];
  const written = batch.items.values().map((item, index) => ({ index, parts: batch.toParts(item) }));
  const measure = ({ parts }: Written) => measureParts(client, parts);
  const chunks = chunkBySize(written, { measure, bytesMax, countMax: BATCH_ITEMS_MAX });
  if (batch.ordered || batch.items.length <= 1) for (const chunk of chunks) await writeChunk(target, chunk);
  else await eachLimited(chunks, inFlightMax, (chunk) => writeChunk(target, chunk));
  return refusals;
}

/** Like `writeMulti`, for one item. */
export function writeOne(
  client: Coordination,
  parts: readonly TransactionPart[],
  options?: RequestOptions,
): Promise<Refusal | undefined> {
  return client.multi(parts, options).then(
    () => undefined,
    (error: unknown) => {
      const facts = failedMultiPart(error);
      if (facts === undefined || !refusalCodes.has(facts.code)) throw error;
      return { code: facts.code, part: facts.failedPart };
    },
  );
}

type Target = {
  readonly client: Coordination;
  readonly prefix: readonly TransactionPart[];
  readonly suffix: readonly TransactionPart[];
  /** The errors that refuse only their item. */
  readonly codes: ReadonlySet<string>;
  readonly options: RequestOptions | undefined;
  /** Indexed by item. */
  readonly refusals: (Refusal | undefined)[];
  readonly isOrdered: boolean;
};

async function writeChunk(target: Target, chunk: readonly Written[]): Promise<void> {
  let groups = [chunk];
  for (let refused = 0; groups.length > 0;) {
    const [group = [], ...later] = groups;
    const at = await tryGroup(target, group);
    groups = at === undefined ? later : [...splitAround(group, at), ...later];
    if (at === undefined) continue;
    refused += 1;
    if (refused !== SEPARATE_REFUSALS_MAX) continue;
    // An ordered item must not be sent before the one ahead of it has its answer, which could be an error.
    if (!target.isOrdered) return writeSingly(target, groups.flat());
    groups = [await refuseExisting(target, groups.flat())];
  }
}

/** Sends items in one multi. If one of them is refused, none is written: records its refusal, and returns its position. */
async function tryGroup(target: Target, group: readonly Written[]): Promise<number | undefined> {
  if (group.length === 0) return undefined;
  const parts = [...target.prefix];
  for (const { parts: own } of group) parts.push(...own);
  parts.push(...target.suffix);
  try {
    await target.client.multi(parts, target.options);
    return undefined;
  } catch (error) {
    const refused = refusedItem(group, error, target);
    if (refused === undefined) throw error;
    target.refusals[(group[refused.at] as Written).index] = refused.refusal;
    return refused.at;
  }
}

/** Leaves out a refused item. Those after it are halved, so that further refusals do not resend many bytes. */
function splitAround(group: readonly Written[], at: number): readonly (readonly Written[])[] {
  const middle = at + 1 + Math.ceil((group.length - at - 1) / 2);
  return [group.slice(0, at), group.slice(at + 1, middle), group.slice(middle)];
}

/** Pipelines one multi per item. The session applies them in the order in which they are sent. */
function writeSingly(target: Target, items: readonly Written[]): Promise<void> {
  return eachLimited(items, SINGLE_ITEMS_IN_FLIGHT, async (item) => void (await tryGroup(target, [item])));
}

/** Refuses the items that begin by creating a znode that exists, and returns the others. */
async function refuseExisting({ client, options, refusals }: Target, items: readonly Written[]) {
  const deleted = new Set(items.flatMap(({ parts }) => parts.flatMap(({ op, path }) => (op === 'delete' ? path : []))));
  const creations = items.flatMap(({ index, parts: [first] }) =>
    first?.op === 'create' && !deleted.has(first.path) ? { index, path: first.path } : [],
  );
  const results = await readParts(client, { op: 'getChildren', paths: creations.map(({ path }) => path) }, options);
  for (const [at, { index }] of creations.entries())
    if (results[at]?.ok) refusals[index] = { code: 'node_exists', part: 0 };
  return items.filter(({ index }) => refusals[index] === undefined);
}

function refusedItem(
  chunk: readonly Written[],
  error: unknown,
  { prefix: { length: prefix }, codes }: Target,
): { readonly at: number; readonly refusal: Refusal } | undefined {
  const facts = failedMultiPart(error);
  if (facts === undefined || facts.failedPart < prefix || !codes.has(facts.code)) return undefined;
  let part = facts.failedPart - prefix;
  for (const [at, { parts }] of chunk.entries()) {
    if (part < parts.length) return { at, refusal: { code: facts.code, part } };
    part -= parts.length;
  }
  return undefined;
}

/** Returns the error and failed operation of a multi that definitely failed. */
export function failedMultiPart(error: unknown): { readonly code: string; readonly failedPart: number } | undefined {
  if (typeof error !== 'object' || error === null || !('facts' in error)) return undefined;
  const facts = error.facts as { code?: unknown; failedPart?: unknown; outcome?: unknown };
  if (facts.outcome !== 'failed' || typeof facts.code !== 'string' || typeof facts.failedPart !== 'number') return;
  return { code: facts.code, failedPart: facts.failedPart };
}

/** The encoded size of operations. ACLs dominate it where many identities have roles. */
export function measureParts(client: Coordination, parts: readonly TransactionPart[]): number {
  let bytes = 0;
  for (const part of parts) bytes += client.partBytes?.(part) ?? estimateBytes(part);
  return bytes;
}

/** Headers, version and the open ACL. */
const PART_OVERHEAD_BYTES = 64;

/** For an application's own implementation of `Coordination`, which may not report sizes. */
function estimateBytes(part: TransactionPart): number {
  return PART_OVERHEAD_BYTES + Buffer.byteLength(part.path) + (('data' in part && part.data?.length) || 0);
}

/** How many operations of about the size of `parts` fit into one large multi; at least 1. */
export function countFitting(client: Coordination, parts: readonly TransactionPart[]): number {
  return Math.max(1, Math.floor(LARGE_MULTI_BYTES / measureParts(client, parts)));
}

/** The longest prefix of `parts` that fits into one large multi; at least one operation. */
export function takeFitting(client: Coordination, parts: readonly TransactionPart[]): readonly TransactionPart[] {
  const [first = []] = chunkBySize(parts, {
    measure: (part) => measureParts(client, [part]),
    bytesMax: LARGE_MULTI_BYTES,
  });
  return first;
}
