/* Slot grants let a submit assign its own task, which saves a write and a visit to the primary (ADR 109). */
import { isRecord, tryParseJson } from '@reeve/base';
import type { TaskSpec } from '../records/task-spec.ts';

/** The tasks of one handler in one queue, and the workers to which a submit may assign them. */
export interface GrantedLane {
  readonly queue: string;
  readonly handler: string;
  readonly workerIds: readonly string[];
}

/** The record in the znode `slot-grant`. A submit that uses it checks that znode's version, and the two in the record. */
export interface SlotGrant {
  /** The version of `primary`. */
  readonly epoch: number;
  /** The version of the configuration's revision, under whose settings no limit applies to the lanes. */
  readonly configVersion: number;
  readonly lanes: readonly GrantedLane[];
}

/** The fields of a spec that have no bearing on when or where its task starts. A new field is not among them until it is added. */
const NEUTRAL_FIELDS: ReadonlySet<string> = new Set<keyof TaskSpec>([
  'timeoutMs',
  'retry',
  'explicit',
  'retainMs',
  'inheritsRetain',
  'tags',
  'sensitive',
  'encryptionKeyId',
  'encryptionKeyCheck',
  'childKey',
  'attached',
  'by',
  'trace',
  'submittedAt',
  // It orders tasks that compete for a slot, and a grant covers only slots that no task waits for.
  'priority',
]);

/** `findLane` checks these, except for `parent`, whose cancellation the worker of the parent has to rule out. */
const CHECKED_FIELDS: ReadonlySet<string> = new Set<keyof TaskSpec>(['work', 'queue', 'notBefore', 'repeat', 'parent']);

/** Returns the lane of the grant that covers a new task, if any. */
export function findLane({ lanes }: SlotGrant, spec: TaskSpec): GrantedLane | undefined {
  const { work, queue } = spec;
  if (work.kind !== 'handler' || work.payloadBlob !== undefined) return undefined;
  const lane = lanes.find((one) => one.handler === work.handler && one.queue === queue);
  if (lane === undefined || spec.notBefore !== 0 || spec.repeat !== 'repeatable') return undefined;
  return Object.keys(spec).every((field) => NEUTRAL_FIELDS.has(field) || CHECKED_FIELDS.has(field)) ? lane : undefined;
}

export function encodeSlotGrant(grant: SlotGrant): Buffer {
  return Buffer.from(JSON.stringify({ v: 1, ...grant }));
}

/** An empty or unreadable record grants nothing. */
export function decodeSlotGrant(data: Buffer | null): SlotGrant | undefined {
  const record = data === null ? undefined : tryParseJson(data);
  if (!isRecord(record) || record.v !== 1) return undefined;
  const { epoch, configVersion, lanes } = record;
  const isValid = isVersion(epoch) && isVersion(configVersion) && Array.isArray(lanes) && lanes.every(isLane);
  return isValid ? { epoch, configVersion, lanes } : undefined;
}

/** A check of version -1 would always pass. */
function isVersion(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function isLane(value: unknown): value is GrantedLane {
  if (!isRecord(value) || typeof value.queue !== 'string' || typeof value.handler !== 'string') return false;
  const { workerIds } = value;
  return Array.isArray(workerIds) && workerIds.length > 0 && workerIds.every((id) => typeof id === 'string');
}
