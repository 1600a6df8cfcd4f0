import { silent } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type Client, isFinal } from '@reeve/client';
import { BLOB_STATUS, BlobClient, type BlobRequest, type BlobResponse } from '@reeve/task-store';
import { encodeHistoryRecord, HistoryLayout, Layout } from '@reeve/tasks';
import type { BlobBackend } from '../../../apps/history/src/blobs/blob-backend.ts';
import { BlobCollector } from '../../../apps/history/src/blobs/blob-collector.ts';
import { collect } from '../../../apps/history/src/blobs/blob-content.ts';
import type { BlobEntry } from '../../../apps/history/src/blobs/blob-fate.ts';
import { type BlobContext, BlobService, toResponse } from '../../../apps/history/src/blobs/blob-service.ts';
import { HistoryError } from '../../../apps/history/src/history-error.ts';
import { HistoryClient } from '../../../packages/scheduling/sdk-core/src/history/history-client.ts';
import { BlobTransport } from '../../../packages/scheduling/task-store/src/blobs/blob-transport.ts';
import { actionsOn } from '../action.ts';
import { requireProcess, type SimProcess } from '../runtime/process.ts';
import type { BlobLedger } from './blob-ledger.ts';
import { createBackend, createCatalog } from './memory-store.ts';

const TIMES = { graceMs: 15_000, checkMsMin: 5, checkMsMax: 4_000 };
/** Time to list a blob that the catalog has lost, to find it unused, and to wait for the grace period. */
export const COLLECTION_MS = 2 * TIMES.graceMs + 2 * TIMES.checkMsMax;
const FAILED = toResponse('unavailable', 'simulated fault');
const CLIENT_NAME = /^c\d/;
const LATENCY_MS = 0.5;
const SLOW_MS = 300;
const RECONNECT_MS = 200;

const stores = new WeakMap<object, SimulatedStore>();
const findStore = () => stores.get(requireProcess().world);

// With a store, every value counts as large, so that all stories and generated tasks use blobs.
const { isInline, store } = BlobClient.prototype;
BlobClient.prototype.isInline = function (value, inlineMax) {
  return findStore() === undefined ? isInline.call(this, value, inlineMax) : value === undefined;
};
BlobClient.prototype.store = function (value, options) {
  return store.call(
    this,
    value,
    findStore() === undefined || value === undefined ? options : { ...options, inlineMax: 0 },
  );
};
BlobTransport.prototype.toPermit = (sessionId) => sessionId;
BlobTransport.prototype.send = async (_, request) => findStore()?.send(request) ?? FAILED;
// The simulated history process has no archive to query.
const query = HistoryClient.prototype.call;
HistoryClient.prototype.call = function (this: HistoryClient, ...args) {
  return findStore() === undefined ? Reflect.apply(query, this, args) : Promise.resolve(undefined);
};

type Fault = 'down' | 'full' | 'mute' | 'slow' | 'lagging' | 'wrong';

/** The real blob service and collector, on a store in memory. */
export class SimulatedStore {
  readonly entries = new Map<string, BlobEntry>();
  readonly #process: SimProcess;
  readonly #faultEnds = new Map<Fault, number>();
  #service: BlobService | undefined;

  constructor(process: SimProcess, ledger: BlobLedger, connect: () => Promise<Client>) {
    this.#process = process;
    stores.set(process.world, this);
    process.after(0, () => this.#run(ledger, connect));
  }

  get isReady(): boolean {
    return this.#service !== undefined;
  }

  fail(fault: Fault, ms: number): void {
    this.#faultEnds.set(fault, this.#process.world.timeline.nowMs + ms);
  }

  send(request: BlobRequest): Promise<BlobResponse> {
    const caller = requireProcess();
    const drawLatency = () => this.#process.random.exponential(this.#has('slow') ? SLOW_MS : LATENCY_MS);
    return new Promise((resolve) => {
      this.#process.after(drawLatency(), async () => {
        const lacksBlobs = this.#has('lagging');
        const response = await this.#answer(request).catch(() => FAILED);
        // The service answers `missing` instead of `lost` if the blob's task has been deleted.
        const isLost = response.status === BLOB_STATUS.lost || (lacksBlobs && response.status === BLOB_STATUS.missing);
        // A client's `result()` rejects for a lost blob by design. These clients wait for it, as those of version 1.2 do.
        const isHidden = this.#has('mute') || (isLost && CLIENT_NAME.test(caller.name));
        caller.after(drawLatency(), () => resolve(isHidden ? FAILED : response));
      });
    });
  }

  #has(fault: Fault): boolean {
    return this.#process.world.timeline.nowMs < (this.#faultEnds.get(fault) ?? 0);
  }

  async #answer(request: BlobRequest): Promise<BlobResponse> {
    const service = this.#service;
    if (service === undefined || this.#has('down') || (request.do !== 'get' && this.#has('full'))) return FAILED;
    const tree = await service.authorize(request);
    if (tree === undefined) return toResponse('unauthorized', '');
    const call = request.do === 'get' ? request : { ...request, bytes: request.data.length, chunks: [request.data] };
    const answer = await service.answer(call, tree);
    return 'status' in answer ? answer : { status: BLOB_STATUS.ok, body: await collect(answer.chunks) };
  }

  /** Notices a wrong store only when it is asked to verify it, as the real one does between two checks. */
  #createGuard(): BlobContext['guard'] {
    const verify = async () => {
      if (this.#has('wrong')) throw new HistoryError({ code: 'blob_store_unusable' }, 'simulated wrong store');
    };
    return { refusal: undefined, verify, verifyDatabase: verify, admitUpload: async () => {}, confirmUpload: verify };
  }

  async #run(ledger: BlobLedger, connect: () => Promise<Client>): Promise<void> {
    const intact = createBackend(ledger.blobs, (key) => ledger.checkDelete(key));
    const backend: BlobBackend = {
      ...intact,
      get: async (key) => (this.#has('lagging') || this.#has('wrong') ? undefined : intact.get(key)),
    };
    for (;;) {
      const client = await connect().catch(() => sleep(RECONNECT_MS));
      if (!client) continue;
      if (!this.isReady) await register(client);
      const context = {
        client,
        root: '/reeve',
        clock: Date,
        times: TIMES,
        backend,
        guard: this.#createGuard(),
        catalog: createCatalog(this.entries),
      };
      this.#service = new BlobService(context);
      const collector = new BlobCollector({ ...context, logger: silent, listNamespaces: () => ['default'] });
      await new Promise<void>((resolve) => client.onSession(({ to }) => isFinal(to) && resolve()));
      collector.stop();
    }
  }
}

/** Creates no cursor, which would make retention wait for an archiver. */
async function register(client: Client): Promise<void> {
  const { folder, servers, token } = new HistoryLayout('/reeve');
  const server = { address: 'simulated', host: '', pid: 0, startedAt: 0, database: 'sqlite', blobs: 'files' } as const;
  for (const path of [folder, servers, token]) await client.create(path, Buffer.from('token'));
  await client.create(`${servers}/1`, encodeHistoryRecord(server));
  await client.create(new Layout().blobs, encodeHistoryRecord({ tree: '0'.repeat(12), bytes: 0 }));
}

const storeFault = actionsOn<SimulatedStore, void>();
const lasting = (fault: Fault) => storeFault({ ms: [20, 300, 1_500] }, (target, { ms }) => target.fail(fault, ms));

export const STORE_FAULTS = {
  'store-down': lasting('down'),
  /** Only uploads fail. */
  'store-full': lasting('full'),
  /** Requests are carried out, and their replies are lost. */
  'store-mute': lasting('mute'),
  'store-slow': lasting('slow'),
  /** The store lacks its blobs until a restore has brought them back. */
  'store-lagging': lasting('lagging'),
  'store-wrong': lasting('wrong'),
  /** The catalog is lost, as in a restore of the database. */
  'store-forget': storeFault({}, ({ entries }) => entries.clear()),
} as const;
