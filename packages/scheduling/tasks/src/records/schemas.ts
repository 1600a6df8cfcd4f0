import * as z from 'zod';
import {
  isExpectation,
  isUniqueKey,
  UNIQUE_HASH,
  UNIQUE_KEY_RULE,
  type UniqueRecord,
} from '../deduplication/unique-key.ts';
import { isLimitKey, KEYS_MAX, LIMIT_KEY_RULE } from '../limits/limit-key.ts';
import { QUEUE_NAME, QUEUE_NAME_RULE } from '../names/queue-name.ts';
import { isLabel, LABEL_RULE, LABELS_MAX } from '../placement/worker-demands.ts';
import type { EventRecord } from './events.ts';
import {
  type Assignment,
  type BatchRecord,
  type CancellationRequest,
  type CheckpointRecord,
  type ErrorDetail,
  type Fullness,
  type JournalEntry,
  type JournalRecord,
  MEMORY_MB_MAX,
  type NamespaceRecord,
  OUTCOMES,
  type PermitRecord,
  PRIORITY_MAX,
  type PrimaryRecord,
  type ProgressRecord,
  type RecordName,
  type Records,
  type RetryRecord,
  type SignalRecord,
  type TaskSpec,
  type TaskStatus,
  type WorkerRecord,
} from './task.ts';
import { isTaskId } from './task-id.ts';

const count = z.int().min(0);
export const queueName = z.string().regex(QUEUE_NAME, QUEUE_NAME_RULE);
const strings = z.record(z.string(), z.string());
const resources = z.record(z.string(), z.number().min(0));

const blob = z.object({ id: z.string(), bytes: count, sha256: z.string(), preview: z.string() }).exactOptional();

const work = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('handler'), handler: z.string().min(1), payload: z.unknown(), payloadBlob: blob }),
  z.object({
    kind: z.literal('command'),
    argv: z.array(z.string()),
    cwd: z.string().exactOptional(),
    env: strings.exactOptional(),
    shell: z.string().exactOptional(),
  }),
]);

const tick = z.object({
  name: z.string(),
  at: z.number(),
  previousAt: z.number().exactOptional(),
  lateMs: count,
  missed: count,
  reason: z.enum(['tick', 'run', 'backfill']),
});

const retainMs = count.exactOptional();

const quietWrite = z.object({ version: count, previousWriteAt: z.number() }).exactOptional();

const spec = z.object({
  work,
  queue: queueName,
  priority: z.int().min(-PRIORITY_MAX).max(PRIORITY_MAX),
  notBefore: count,
  isAbsolute: z.literal(true).exactOptional(),
  timeoutMs: count,
  retry: z.object({ attemptsMax: z.int().min(1), backoffMs: count, backoffMaxMs: count }),
  explicit: z.array(z.string()).exactOptional(),
  repeat: z.enum(['repeatable', 'once']),
  keys: z
    .array(z.string().refine(isLimitKey, LIMIT_KEY_RULE))
    .max(KEYS_MAX + 2)
    .exactOptional(),
  keepOrder: z.literal(true).exactOptional(),
  sensitive: z.array(z.string()).exactOptional(),
  encryptionKeyId: z.string().exactOptional(),
  encryptionKeyCheck: z.string().exactOptional(),
  handlerOnce: quietWrite,
  defaultsWrite: quietWrite
    .unwrap()
    .extend({ fields: z.array(z.string()) })
    .exactOptional(),
  pinnedTo: z.string().exactOptional(),
  pinWrite: quietWrite,
  restarted: z.object({ count, at: z.number(), firstRun: count, version: count, dueAt: z.number() }).exactOptional(),
  cost: z.record(z.string(), count).exactOptional(),
  unique: z
    .object({
      key: z.string().refine(isUniqueKey, UNIQUE_KEY_RULE),
      hash: z.string().regex(UNIQUE_HASH),
      scope: z.literal('all').exactOptional(),
      while: z.literal('waiting').exactOptional(),
      forMs: count.exactOptional(),
      latestOnly: z.literal(true).exactOptional(),
      expectLatest: z.string().refine(isExpectation).exactOptional(),
      ifTaken: z.literal('replace').exactOptional(),
      replaceWithinMs: count.exactOptional(),
      debounceMs: count.exactOptional(),
      since: z.number().exactOptional(),
      due: z.object({ delayMs: z.number(), latestAt: z.number() }).exactOptional(),
      follows: z.string().refine(isTaskId).exactOptional(),
      after: z.union([z.literal('none'), z.string().refine(isTaskId)]).exactOptional(),
    })
    .exactOptional(),
  on: strings
    .refine((on) => Object.entries(on).every(([name, value]) => isLabel(name, value)), `a label is ${LABEL_RULE}`)
    .refine((on) => Object.keys(on).length <= LABELS_MAX, `a task may require at most ${LABELS_MAX} labels`)
    .exactOptional(),
  memoryMb: z.int().min(1).max(MEMORY_MB_MAX).exactOptional(),
  needs: resources.exactOptional(),
  startWithinMs: count.exactOptional(),
  deadlineMs: count.exactOptional(),
  shard: z.object({ index: count, count }).exactOptional(),
  // Not validated strictly: nothing depends on them, and a later release may allow more.
  tags: strings.exactOptional(),
  fairnessKey: z.string().exactOptional(),
  schedule: tick.exactOptional(),
  event: z.string().exactOptional(),
  parent: z.string().refine(isTaskId).exactOptional(),
  inheritsRetain: z.literal(true).exactOptional(),
  retainMs: z
    .object({ succeeded: retainMs, failed: retainMs, cancelled: retainMs, lost: retainMs, expired: retainMs })
    .exactOptional(),
  ancestors: z.array(z.string().refine(isTaskId)).exactOptional(),
  childKey: z.string().exactOptional(),
  attached: z.boolean().exactOptional(),
  cleanUp: z.literal(true).exactOptional(),
  retryOf: z.string().refine(isTaskId).exactOptional(),
  by: z.string().exactOptional(),
  notify: z.string().exactOptional(),
  trace: z
    .object({
      traceparent: z.string(),
      tracestate: z.string().exactOptional(),
      as: z.literal('child').exactOptional(),
    })
    .exactOptional(),
  moved: count.exactOptional(),
  position: count.exactOptional(),
  submittedAt: z.number(),
});

/** The schemas of a spec's optional fields, by name. */
export const optionalSpecFields: ReadonlyMap<string, z.ZodType> = new Map(
  Object.entries(spec.shape).flatMap(([name, field]) =>
    field instanceof z.ZodExactOptional ? [[name, field.unwrap()] as const] : [],
  ),
);

/** Recurses through a transform, because zod cannot compile a schema that refers to itself. */
const errorDetail: z.ZodType<ErrorDetail> = z.looseObject({}).transform((value, context) => {
  const parsed = errorFields.safeParse(value);
  for (const { message, path } of parsed.error?.issues ?? []) context.addIssue({ code: 'custom', message, path });
  return parsed.data ?? z.NEVER;
});

const nestedErrors = {
  cause: errorDetail.exactOptional(),
  errors: z.array(errorDetail).exactOptional(),
  errorsOmitted: count.exactOptional(),
};

const errorFields = z.object({
  name: z.string().exactOptional(),
  code: z.string().exactOptional(),
  message: z.string(),
  ...nestedErrors,
});

const error = z.object({
  code: z.string(),
  message: z.string(),
  stack: z.string().exactOptional(),
  errorCode: z.string().exactOptional(),
  ...nestedErrors,
  stdoutTruncated: z.literal(true).exactOptional(),
  stderrTruncated: z.literal(true).exactOptional(),
  exitCode: z.int().exactOptional(),
  signal: z.string().exactOptional(),
  stdout: z.string().exactOptional(),
  stderr: z.string().exactOptional(),
  steps: z.record(z.string(), z.object({ state: z.string(), message: z.string().exactOptional() })).exactOptional(),
  undoFailed: z.literal(true).exactOptional(),
  hosts: z.record(z.string(), z.object({ outcome: z.string(), message: z.string().exactOptional() })).exactOptional(),
});

const history = z.array(
  z.object({
    attempt: count,
    workerId: z.string(),
    host: z.string().exactOptional(),
    release: z.string().exactOptional(),
    startedAt: z.number().exactOptional(),
    endedAt: z.number(),
    code: z.string(),
    message: z.string().exactOptional(),
    exitCode: z.number().exactOptional(),
  }),
);

const cancellation = z.object({
  by: z.string().exactOptional(),
  reason: z.string().exactOptional(),
  force: z.literal(true).exactOptional(),
  cascade: z.literal(true).exactOptional(),
  source: z.string().exactOptional(),
});

const logSegments = z.array(
  z.object({ attempt: count, workerId: z.string(), host: z.string().exactOptional(), from: count, bytes: count }),
);

const taskProgress = z.object({ fraction: z.number(), note: z.string().exactOptional(), at: z.number() });

const logged = z.object({
  position: z.object({ outcome: count, write: count }).exactOptional(),
  hashes: z.array(z.string()).exactOptional(),
});

const status = z.object({
  outcome: z.enum(OUTCOMES),
  result: z.unknown().exactOptional(),
  resultBlob: blob,
  error: error.exactOptional(),
  attempts: count,
  deferrals: count.exactOptional(),
  resumptions: count.exactOptional(),
  workerId: z.string().exactOptional(),
  host: z.string().exactOptional(),
  release: z.string().exactOptional(),
  startedAt: z.number().exactOptional(),
  finishedAt: z.number(),
  log: z.string().exactOptional(),
  logSegments: logSegments.exactOptional(),
  history: history.exactOptional(),
  cancellation: cancellation.exactOptional(),
  parent: z.string().refine(isTaskId).exactOptional(),
  retainMs: count.exactOptional(),
});

const taskIds = z.array(z.string().refine(isTaskId));

const stepWait = z.object({
  step: z.string(),
  keys: z.array(z.string()),
  cost: z.record(z.string(), z.number().min(0)),
  since: z.number(),
});

const guard = z.object({
  circuits: z.array(z.string()),
  at: count,
  unit: z.string(),
  isProbe: z.boolean(),
  failures: count,
  closedAt: z.number(),
  workedAt: z.number(),
});

const spares = z.object({ used: count, failedAt: z.number() });

const permit = stepWait.extend({
  guard: guard.exactOptional(),
  workerId: z.string(),
  state: z.enum(['waiting', 'paused', 'granted']),
  startWithinMs: count.exactOptional(),
});

const wakeConditions = z.object({
  until: z.number().exactOptional(),
  signals: z.array(z.string()).exactOptional(),
  anyOf: taskIds.exactOptional(),
  allOf: taskIds.exactOptional(),
  steps: z.array(stepWait).exactOptional(),
  missingChange: z.string().exactOptional(),
  missingKeyId: z.string().exactOptional(),
  retriesStep: z.literal(true).exactOptional(),
});

const bundle = z.object({ id: z.string(), size: z.int().min(1) });

const retry = z.object({
  attempts: count,
  workersLost: count,
  workersStopped: count.exactOptional(),
  deferrals: count.exactOptional(),
  spares: spares.exactOptional(),
  resumptions: count.exactOptional(),
  notBefore: count,
  suspended: wakeConditions.exactOptional(),
  keeps: z.array(z.string()).exactOptional(),
  cleaningUp: z.literal(true).exactOptional(),
  awaitsKeySince: count.exactOptional(),
  awaitedKeyId: z.string().exactOptional(),
  beginsRun: z.literal(true).exactOptional(),
  half: bundle.exactOptional(),
  startedAt: z.number().exactOptional(),
  lastError: error.exactOptional(),
  log: z.string().exactOptional(),
  logSegments: logSegments.exactOptional(),
  logged: logged.exactOptional(),
  progress: taskProgress.exactOptional(),
  history: history.exactOptional(),
});

const assignment = z.object({
  attempt: z.int().min(1),
  workersLost: count,
  workersStopped: count.exactOptional(),
  repeat: z.enum(['repeatable', 'once']),
  cancel: z.literal('requested').exactOptional(),
  cancellation: cancellation.exactOptional(),
  started: z.literal('not_yet').exactOptional(),
  startWithinMs: count.exactOptional(),
  guard: guard.exactOptional(),
  isQueueLimited: z.literal(true).exactOptional(),
  isGranted: z.literal(true).exactOptional(),
  left: z.enum(['nothing', 'more']).exactOptional(),
  batch: z.string().exactOptional(),
  bundle: bundle.exactOptional(),
});

const batch = z.object({ taskIds: z.array(z.string().refine(isTaskId)), bundle: bundle.exactOptional() });

const declaredOptions = spec
  .pick({
    fairnessKey: true,
    keys: true,
    cost: true,
    on: true,
    memoryMb: true,
    needs: true,
    startWithinMs: true,
    deadlineMs: true,
    retainMs: true,
    tags: true,
  })
  .extend({
    queue: queueName.exactOptional(),
    priority: spec.shape.priority.exactOptional(),
    keepOrder: z.literal(false).exactOptional(),
    delayMs: count.exactOptional(),
    batch: z.object({ size: z.int().min(1), waitMs: count, by: z.string().exactOptional() }).exactOptional(),
  });

const worker = z.object({
  host: z.string(),
  pid: z.int(),
  slots: z.int().min(1),
  queues: z.array(queueName),
  handlers: z.array(z.string()),
  onceHandlers: z.array(z.string()).exactOptional(),
  declared: z.record(z.string(), declaredOptions).exactOptional(),
  pinnedHandlers: z.array(z.string()).exactOptional(),
  subscribed: strings.exactOptional(),
  pinnedOnly: z.literal(true).exactOptional(),
  encryption: z.enum(['optional', 'required']).exactOptional(),
  runs: z.array(z.enum(['handlers', 'commands'])),
  phase: z.enum(['accepting', 'draining']),
  labels: strings,
  memoryMb: count.exactOptional(),
  resources: resources.exactOptional(),
  awaitingBlob: z.array(z.string().refine(isTaskId)).exactOptional(),
  awaitingStore: z.array(z.string().refine(isTaskId)).exactOptional(),
  hasBlockedHolder: z.literal(true).exactOptional(),
  stalledHandlers: z.array(z.string()).exactOptional(),
  isDisconnected: z.literal(true).exactOptional(),
  devices: z.record(z.string(), z.array(z.string())).exactOptional(),
  fleet: z.string(),
  startedAt: z.number(),
  logs: z.string().exactOptional(),
  workflows: z.literal('run').exactOptional(),
  hasDurableFallback: z.literal(true).exactOptional(),
});

const primary = z.object({
  masterId: z.string(),
  host: z.string(),
  pid: z.int(),
  since: z.number(),
  rank: count.exactOptional(),
  failing: z.object({ terms: count, reason: z.string() }).exactOptional(),
});

const positive = z.int().min(1);
const namespace = z.object({
  phase: z.enum(['in_use', 'deleting']),
  roles: z.literal('to_inherit').exactOptional(),
  bounds: z
    .object({
      tasks: positive.exactOptional(),
      bytes: positive.exactOptional(),
      workers: positive.exactOptional(),
    })
    .exactOptional(),
});

const fullness = z.object({ bound: z.enum(['tasks', 'bytes']), max: positive });

const unique = z.object({
  taskId: z.string().refine(isTaskId),
  while: z.literal('waiting').exactOptional(),
  storedUntil: z.number().exactOptional(),
  storedForMs: count.exactOptional(),
  follows: z.string().refine(isTaskId).exactOptional(),
  after: z.union([z.enum(['none', 'unknown']), z.string().refine(isTaskId)]).exactOptional(),
  hasDeadline: z.literal(true).exactOptional(),
  hasJournal: z.literal(true).exactOptional(),
  storedSince: z.number().exactOptional(),
  since: z.number().exactOptional(),
  emitted: z
    .object({
      callId: z.string(),
      tasks: z.array(z.object({ handler: z.string(), taskId: z.string().refine(isTaskId) })),
    })
    .exactOptional(),
});

const event = z.object({
  revision: z.string(),
  subscribers: z.array(
    z.object({
      handler: z.string(),
      options: z.record(z.string(), z.unknown()),
      sensitive: z.array(z.string()),
      workerId: z.string(),
      since: z.number(),
      offeredAt: z.number(),
    }),
  ),
});

const checkpoint = z.object({
  state: z.unknown().exactOptional(),
  stateBlob: blob,
  attempt: count,
  payload: z.object({ json: z.string().exactOptional(), deflated: z.string().exactOptional() }).exactOptional(),
});

const codeStamp = { release: z.string().exactOptional() };

const journal = z.object({
  ...codeStamp,
  submittedAt: z.number(),
  firstRun: z.int(),
  run: z.int(),
  hasSchema: z.boolean().exactOptional(),
  isHosted: z.literal(true).exactOptional(),
});

const signal = z.object({
  name: z.string(),
  payload: z.unknown().exactOptional(),
  payloadBlob: blob,
  by: z.string().exactOptional(),
});

const stepTry = { startedAt: z.number(), waitedMs: z.number().exactOptional(), log: z.string().exactOptional() };

const failedTry = z.object({
  attempt: count,
  ...stepTry,
  finishedAt: z.number(),
  error: errorDetail,
  stack: z.string().exactOptional(),
  fields: z.record(z.string(), z.unknown()).exactOptional(),
});

const step = z.object({
  name: z.string(),
  kind: z.enum(['step', 'sleep', 'signal']),
  state: z.enum(['pending', 'succeeded', 'failed']),
  value: z.unknown().exactOptional(),
  valueBlob: blob,
  error: error.exactOptional(),
  errorProperties: z.record(z.string(), z.union([z.string(), z.number()])).exactOptional(),
  order: count.exactOptional(),
  after: count.exactOptional(),
  kept: z.literal(true).exactOptional(),
  repeatable: z.literal(true).exactOptional(),
  wakeAt: z.number().exactOptional(),
  failures: count.exactOptional(),
  spares: spares.exactOptional(),
  failedTries: z.array(failedTry).exactOptional(),
  lastTry: z.object(stepTry).exactOptional(),
  undoable: z.literal(true).exactOptional(),
  wasIdle: z.literal(true).exactOptional(),
  triedAfter: count.exactOptional(),
  undoes: z.string().exactOptional(),
  generation: count.exactOptional(),
  ...codeStamp,
  takenOver: z.literal(true).exactOptional(),
  beganOn: z.string().exactOptional(),
  signals: z.array(z.string()).exactOptional(),
  closed: z.literal(true).exactOptional(),
  race: z.string().exactOptional(),
  signal: signal.exactOptional(),
  answered: z.literal(true).exactOptional(),
  startedAt: z.number(),
  finishedAt: z.number().exactOptional(),
});

const progress = z.object({
  tasks: z.record(z.string(), taskProgress),
  steps: z
    .record(z.string(), z.array(z.object({ name: z.string(), startedAt: z.number() })).readonly())
    .exactOptional(),
});

/** The schema of each record. Unknown fields are dropped. */
export const schemas: { readonly [K in RecordName]: z.ZodType<Records[K]> } = {
  spec: exactly<TaskSpec>()(spec),
  assignment: exactly<Assignment>()(assignment),
  batch: exactly<BatchRecord>()(batch),
  status: exactly<TaskStatus>()(status),
  retry: exactly<RetryRecord>()(retry),
  worker: exactly<WorkerRecord>()(worker),
  primary: exactly<PrimaryRecord>()(primary),
  namespace: exactly<NamespaceRecord>()(namespace),
  fullness: exactly<Fullness>()(fullness),
  unique: exactly<UniqueRecord>()(unique),
  event: exactly<EventRecord>()(event),
  checkpoint: exactly<CheckpointRecord>()(checkpoint),
  journal: exactly<JournalRecord>()(journal),
  step: exactly<JournalEntry>()(step),
  signal: exactly<SignalRecord>()(
    signal.extend({
      submittedAt: z.number(),
      wait: z.string().exactOptional(),
      run: z.int().exactOptional(),
      sentIn: z.int().exactOptional(),
    }),
  ),
  progress: exactly<ProgressRecord>()(progress),
  permit: exactly<PermitRecord>()(permit),
  cancellation: exactly<CancellationRequest>()(
    cancellation.extend({ replacedBy: z.string().refine(isTaskId).exactOptional() }),
  ),
};

/** Accepts only a schema of exactly `T`. A missing or different field fails to compile. */
function exactly<T>(): <S extends z.ZodType>(schema: S & Check<T, z.output<S>>) => S {
  return (schema) => schema;
}

type Check<T, Output> = IsSame<T, Output> extends true ? unknown : { readonly differsIn: Differing<T, Output> };
type Differing<A, B> = {
  [K in keyof A | keyof B]: K extends keyof A & keyof B ? (IsSame<A[K], B[K]> extends true ? never : K) : K;
}[keyof A | keyof B];
type IsSame<A, B> =
  (<T>() => T extends Writable<A> ? 1 : 2) extends <T>() => T extends Writable<B> ? 1 : 2 ? true : false;
/** Schema output types are not `readonly`. */
type Writable<T> = T extends object ? { -readonly [K in keyof T]: Writable<T[K]> } : T;
