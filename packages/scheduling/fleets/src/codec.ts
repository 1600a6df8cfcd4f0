import { CodedError, describeOtherProtocol, PROTOCOL } from '@reeve/base';
import * as z from 'zod';
import type { AgentRecord, FleetRecord, FleetState, HostPlan, HostRecord } from './fleet.ts';

/** The format version of all fleet records. */
const VERSION = 1;

export interface FleetRecordFacts {
  readonly code: 'fleet_unreadable';
  readonly record: keyof Records;
  readonly issue: string;
}

/** A fleet or host znode contains a record that this version cannot decode. */
export class FleetRecordError extends CodedError<FleetRecordFacts> {
  constructor(record: keyof Records, issue: string) {
    super({ code: 'fleet_unreadable', record, issue }, `Cannot decode the ${record} record: ${issue}`);
  }
}

/** The record types by name. */
export interface Records {
  readonly fleet: FleetRecord;
  readonly 'fleet state': FleetState;
  readonly host: HostRecord;
  readonly 'host plan': HostPlan;
  readonly agent: AgentRecord;
}

const count = z.int().min(0);
const texts = z.record(z.string(), z.string());
const list = z.array(z.string());
const flag = z.literal(true).exactOptional();

const resources = z.record(z.string(), z.number().min(0));

const spec = z.object({
  release: z.string().exactOptional(),
  url: z.string().exactOptional(),
  handlers: list,
  offers: list,
  check: z.string().exactOptional(),
  commands: z.enum(['allowed', 'refused']),
  count,
  per: z.enum(['fleet', 'host']),
  hosts: z.record(z.string(), list),
  slots: count,
  processes: z.literal('shared').exactOptional(),
  queues: list,
  labels: texts,
  env: texts,
  secrets: texts,
  memoryMb: count,
  resources: resources.exactOptional(),
  drainMs: count,
  roll: z.object({
    parallel: count,
    surge: count,
    healthyMs: count,
    deadlineMs: count,
    onFailure: z.enum(['back', 'stop']),
    failuresMax: z.number().exactOptional(),
    watchMs: count.exactOptional(),
    checkRelease: flag,
  }),
  scale: z.object({ min: count, max: count, clearWithinMs: count }).exactOptional(),
  pinned: z.object({ workers: count, releasesMax: count }).exactOptional(),
});

const worker = z.object({ name: z.string(), fleet: z.string(), revision: count, pinnedOnly: flag });
const counts = z.object({ succeeded: count, failed: count });
const attempts = counts.extend({
  durable: z.array(counts.extend({ handler: z.string(), isInherited: flag })).exactOptional(),
});
const check = z.object({ fleet: z.string(), revision: count });
const CHECK_OUTCOMES = ['passed', 'findings', 'incomplete', 'error'] as const;

const types: { readonly [Name in keyof Records]: z.ZodType<Records[Name]> } = {
  fleet: z.object({
    revisions: z
      .array(
        z.object({
          revision: count,
          at: z.number(),
          author: z.string(),
          comment: z.string().exactOptional(),
          isRollback: flag,
          skipsCheck: flag,
          failure: z.string().exactOptional(),
          spec,
        }),
      )
      .min(1),
  }),
  'fleet state': z.object({
    good: count.exactOptional(),
    failed: z.object({ revision: count, reason: z.string() }).exactOptional(),
    count: count.exactOptional(),
    lowSince: z.number().exactOptional(),
    problem: z.string().exactOptional(),
    watch: z
      .object({
        revision: count,
        from: count.exactOptional(),
        dropped: list.exactOptional(),
        until: z.number().exactOptional(),
      })
      .exactOptional(),
    check: z
      .object({
        revision: count,
        host: z.string(),
        outcome: z.enum(['running', ...CHECK_OUTCOMES]),
        lines: list.exactOptional(),
      })
      .exactOptional(),
    kept: z
      .array(
        z.object({
          release: z.string(),
          revision: count,
          tasks: count,
          workers: count,
          problem: z.string().exactOptional(),
        }),
      )
      .exactOptional(),
  }),
  host: z.object({
    drain: z
      .object({
        since: z.number(),
        until: z.number().exactOptional(),
        by: z.string().exactOptional(),
        reason: z.string().exactOptional(),
      })
      .exactOptional(),
  }),
  'host plan': z.object({
    workers: z.array(worker),
    retired: z.array(worker).exactOptional(),
    checks: z.array(check).exactOptional(),
    specs: z.record(z.string(), spec),
    releases: list.exactOptional(),
  }),
  agent: z.object({
    host: z.string(),
    pid: count,
    startedAt: z.number(),
    address: z.string(),
    labels: texts,
    memoryMb: count,
    resources: resources.exactOptional(),
    devices: z.record(z.string(), list).exactOptional(),
    platform: z.string(),
    node: z.string(),
    checks: z.array(check.extend({ outcome: z.enum(CHECK_OUTCOMES), lines: list })).exactOptional(),
    workers: z.array(
      worker.extend({
        phase: z.enum(['starting', 'healthy', 'failing', 'stopping']),
        pid: count.exactOptional(),
        exits: count,
        reason: z.string().exactOptional(),
        attempts: attempts.exactOptional(),
        once: z.literal('running').exactOptional(),
      }),
    ),
  }),
};

export function encodeRecord<Name extends keyof Records>(name: Name, record: Records[Name]): Buffer {
  return Buffer.from(JSON.stringify({ v: name === 'agent' ? PROTOCOL : VERSION, ...record }));
}

/** Ignores the order of keys, which decoding changes. */
export function isSameState(a: FleetState, b: FleetState): boolean {
  return JSON.stringify(a, sortKeys) === JSON.stringify(b, sortKeys);
}

function sortKeys(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/** @throws FleetRecordError */
export function decodeRecord<Name extends keyof Records>(name: Name, data: Uint8Array | null): Records[Name] {
  if (data === null) throw new FleetRecordError(name, 'the znode has no data');
  try {
    const raw = JSON.parse(Buffer.from(data).toString('utf8')) as { readonly v?: unknown };
    if (name === 'agent' && raw.v !== PROTOCOL) throw new FleetRecordError(name, describeOtherProtocol(raw.v));
    if (name !== 'agent' && raw.v !== VERSION)
      throw new FleetRecordError(name, `unsupported version ${JSON.stringify(raw.v)}, expected ${VERSION}`);
    return types[name].parse(raw);
  } catch (error) {
    if (error instanceof FleetRecordError) throw error;
    const [issue] = error instanceof z.ZodError ? error.issues : [];
    throw new FleetRecordError(name, issue === undefined ? String(error) : `${issue.path.join('.')}: ${issue.message}`);
  }
}

/** Returns undefined for a record that cannot be read. */
export function tryDecodeRecord<Name extends keyof Records>(
  name: Name,
  data: Uint8Array | null,
): Records[Name] | undefined {
  try {
    return decodeRecord(name, data);
  } catch {
    return undefined;
  }
}
