/* The settings and the stored state of circuit breakers (ADR 115). */
import { tryParseJson } from '@reeve/base';
import * as z from 'zod';
import type { Layout } from '../records/layout.ts';
import { isTaskId, type TaskId } from '../records/task-id.ts';
import { escapeName } from './key-holds.ts';
import { findOfKey, parseTargets, type RateTarget, toBucketId } from './rate-limits.ts';

/** The configuration subtree of circuit breakers. */
export const BREAKERS = 'breakers';

/** A handler, one key, or a key family whose keys each have a circuit of their own. */
export interface BreakerTarget extends RateTarget {
  readonly kind: 'handler' | 'key';
}

/** When a circuit breaker opens, and how often it probes. */
export interface BreakerPolicy {
  /** How many different tasks have to fail in a row. */
  readonly failures: number;
  /** The wait before the first probe. It doubles after each failed one. */
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
}

export const BREAKER_DEFAULTS: BreakerPolicy = { failures: 5, backoffMs: 5_000, backoffMaxMs: 60_000 };
export const BREAKER_FAILURES_MAX = 1_000;
export const BREAKER_BACKOFF_MS_MAX = 24 * 3_600_000;

/** The configured circuit breakers, by kind and name. */
export type BreakerPolicies = Readonly<Record<BreakerTarget['kind'], ReadonlyMap<string, BreakerPolicy>>>;

export const NO_BREAKERS: BreakerPolicies = { handler: new Map(), key: new Map() };

const backoff = z.int().min(1).max(BREAKER_BACKOFF_MS_MAX);
const policyFields = z
  .object({ failures: z.int().min(1).max(BREAKER_FAILURES_MAX), backoffMs: backoff, backoffMaxMs: backoff })
  .refine(({ backoffMs, backoffMaxMs }) => backoffMs <= backoffMaxMs);

/** Returns the policy that the settings of one target describe, if they are valid. */
export function toBreakerPolicy(settings: unknown): BreakerPolicy | undefined {
  return policyFields.safeParse(settings).data;
}

/** Parses the `breakers` configuration. An invalid entry has no effect. */
export function parseBreakers(settings: unknown): BreakerPolicies {
  const { handler, key } = parseTargets(settings, toBreakerPolicy);
  return { handler, key };
}

export function findBreakerPolicy(policies: BreakerPolicies, { kind, name }: RateTarget): BreakerPolicy | undefined {
  if (kind === 'key') return findOfKey(policies.key, name);
  return kind === 'handler' ? policies.handler.get(name) : undefined;
}

/** The znode `throttles/breakers/<id>`, which exists while a circuit is open. Deleting it closes the circuit. */
export interface OpenRecord {
  readonly since: number;
  /** The earliest start of the next probe. */
  readonly probeAt: number;
  readonly failedProbes: number;
  /** The probe in flight. */
  readonly probe?: { readonly taskId: TaskId; readonly at: number } | undefined;
}

/** An open circuit of one handler or key. */
export interface OpenBreaker extends BreakerTarget, OpenRecord {}

const openRecord = z.object({
  since: z.number(),
  probeAt: z.number(),
  failedProbes: z.int().min(0),
  probe: z.object({ taskId: z.string().refine(isTaskId), at: z.number() }).optional(),
});

export function openBreakersPath(layout: Layout): string {
  return `${layout.throttles}/${BREAKERS}`;
}

export function openBreakerPath(layout: Layout, target: RateTarget): string {
  return `${openBreakersPath(layout)}/${escapeName(toBucketId(target))}`;
}

export function encodeOpenRecord(record: OpenRecord): Buffer {
  return Buffer.from(JSON.stringify({ v: 1, ...record }));
}

/** A damaged record stands for an open circuit whose probe is due. */
export function decodeOpenRecord(data: Buffer | null, ctime: number): OpenRecord {
  const record = openRecord.safeParse(tryParseJson(data)).data as OpenRecord | undefined;
  return record ?? { since: ctime, probeAt: ctime, failedProbes: 0 };
}
