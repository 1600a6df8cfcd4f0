import { createHash } from 'node:crypto';
import type { TaskId } from '@reeve/sdk';
import type { CommittedTxn } from '@reeve/simulator';
import type { Span } from '@reeve/wire';
import { BlobLedger } from './blobs/blob-ledger.ts';
import { COUNTS_PATH } from './checkers/counts.ts';
import { Ledger } from './checkers/ledger.ts';
import type { Outage } from './checkers/limits/breakers.ts';
import type { StepTry } from './checkers/limits/step-limits.ts';
import type { Conversation, Loop } from './checkers/loops.ts';
import type { PinRecords } from './checkers/pins.ts';
import { AUDIT_PAGES, toSignalPage } from './checkers/signal-audit.ts';
import type { ApprovalRun, Change, History, Moment, Violation } from './history.ts';
import type { Order } from './orders/order.ts';
import { Provider } from './orders/provider.ts';
import { SimulatedTable } from './outbox/simulated-table.ts';
import { EPOCH_MS, type SimProcess } from './runtime/process.ts';
import type { Observations } from './swarm/observations.ts';
import type { Deployments, RepairEffect } from './workloads/deployment-records.ts';

/** One call of the batch handler. */
export interface BulkCall {
  readonly process: SimProcess;
  readonly items: readonly { readonly taskId: string; readonly fence: number }[];
  readonly start: Moment;
  end?: Moment;
}

/** The folders of one run: 1,800 creates that no checker reads. */
const BUCKET_FOLDER = /^\/reeve\/\w+\/[0-9a-f]{2}$/;
/** The batches and pages of the audit log. */
const JSON_LINES = /\/audit-log\/[^/]+\/[^/]+$/;

/** Records the history of a run, and feeds each commit to the ledger. */
export class Recorder {
  readonly history: History = { commits: [], attempts: [], calls: [] };
  readonly observations: Observations = {
    passes: [],
    submissions: [],
    signals: [],
    answers: [],
    listings: [],
    limitChanges: [],
    holdReleases: [],
    readings: [],
  };
  /** When a primary that had failed repeatedly began a new term to withdraw that report. */
  readonly recoveryTimes: number[] = [];
  /** The ids that handlers have chosen for their children. */
  readonly ownIds = new Map<string, TaskId>();
  readonly approvalRuns: ApprovalRun[] = [];
  readonly deployments: Deployments = { isDeployed: false, passes: [] };
  readonly repairEffects: RepairEffect[] = [];
  readonly pins: PinRecords = { passes: [], moves: [], newest: 1 };
  readonly loops = new Map<string, Loop>();
  readonly conversations: Conversation[] = [];
  readonly stepTries: StepTry[] = [];
  readonly outages: Outage[] = [];
  readonly bulkCalls: BulkCall[] = [];
  readonly outbox = new SimulatedTable();
  /** The marks of the events whose emit was acknowledged. */
  readonly emitted: string[] = [];
  /** By the id of their outermost task. */
  readonly orders = new Map<TaskId, Order>();
  /** When the operator's retries of orders by filter began and ended. */
  readonly bulkRetries: { readonly start: Moment; readonly hasFlag: boolean; end?: Moment }[] = [];
  readonly provider = new Provider(this);
  readonly violations: Violation[] = [];
  readonly blobs = new BlobLedger((violation) => this.report(violation));
  readonly ledger = new Ledger((violation) => this.report(violation));
  /** Called after each transaction that changes a znode, except the counts, which no server reads. */
  readonly writeListeners = new Set<() => void>();
  readonly #nowMs: () => number;
  readonly #write: ((line: string) => void) | undefined;
  #position = 0;

  constructor(nowMs: () => number, write: ((line: string) => void) | undefined) {
    this.#nowMs = nowMs;
    this.#write = write;
  }

  get isTracing(): boolean {
    return this.#write !== undefined;
  }

  now(): Moment {
    this.#position += 1;
    return { atMs: this.#nowMs(), position: this.#position };
  }

  trace(source: string, text: string): void {
    this.#write?.(`${this.#nowMs().toFixed(1).padStart(9)} ${source.padEnd(4)} ${text}`);
  }

  report(violation: Violation): void {
    this.trace('!!', `${violation.rule} ${violation.taskId ?? ''}: ${violation.message}`);
    this.violations.push(violation);
  }

  commit({ zxid, logged: { txn, session, timeMs } }: CommittedTxn): void {
    const changes: Change[] = [];
    for (const part of txn.kind === 'multi' ? txn.parts : [txn]) {
      if (!('path' in part) || part.kind === 'set_acl' || BUCKET_FOLDER.test(part.path)) continue;
      const data = 'data' in part ? parseData(part.path, part.data) : undefined;
      changes.push(this.blobs.apply({ op: part.kind, path: part.path, data }));
    }
    const commit = {
      ...this.now(),
      stampedMs: timeMs - EPOCH_MS,
      zxid,
      session,
      changes,
      closesSession: txn.kind === 'close_session',
    };
    if (this.isTracing) {
      const writer = this.ledger.sessions.name(session);
      for (const { op, path, data } of changes)
        this.trace('zk', `${zxid} ${writer} ${op} ${path} ${JSON.stringify(data) ?? ''}`);
      if (commit.closesSession) this.trace('zk', `${zxid} ${writer} session closed`);
    }
    this.history.commits.push(commit);
    this.ledger.apply(commit);
    if (changes.length > 0 && changes.at(-1)?.path !== COUNTS_PATH)
      for (const listener of this.writeListeners) listener();
  }

  /** A hash of the commit log, the attempts and the calls. Equal plans have equal fingerprints. */
  fingerprint(): string {
    // Stack traces, and `thrownAt` as a hash of one, differ with the path of the bundle and the state of Node.
    const history = JSON.stringify([this.history, this.observations], (key, value: unknown) =>
      key === 'stack' || key === 'thrownAt' ? undefined : value,
    );
    return createHash('sha1').update(history).digest('hex').slice(0, 12);
  }
}

function parseData(path: string, data: Span | null): unknown {
  if (path.startsWith(AUDIT_PAGES)) return toSignalPage(data?.view().toString() ?? '');
  return JSON_LINES.test(path) || path.includes('/delay-index/') ? undefined : parseJson(data);
}

function parseJson(data: Span | null): unknown {
  const text = data?.view().toString();
  return text?.startsWith('{') ? JSON.parse(text) : undefined;
}
