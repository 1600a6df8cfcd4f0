import { codeOf, deferred, ignoreCodes, messageOf } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import type { ClientTls, Coordination } from '@reeve/client';
import { type BlobReference, type Layout, NAMESPACE_DEFAULT, namespaceAt } from '@reeve/tasks';
import { type HistoryState, HistoryStore } from '../history/history-store.ts';
import type { BlobValue } from './blob-batch.ts';
import { UNREPLICATED_ADVICE } from './blob-problems.ts';
import {
  BLOB_STATUS,
  BlobError,
  type BlobResponse,
  isMd5Allowed,
  toPermitName,
  toUnavailableError,
} from './blob-protocol.ts';
import { BlobTransport } from './blob-transport.ts';
import { hashInSlices } from './slices.ts';

/** After a failure, calls fail at once for this long. Then one of them probes the store. */
const REST_MS = 200;
/** Other calls wait this long for the probe's result, because the store may have recovered. Then they fail. */
const PROBE_WAIT_MS_MAX = 500;
/** The list of processes is read again at this age, so that a call knows those that have joined since. */
const STATE_FRESH_MS = 1_000;
/** A call that has an older list does not wait longer for the new one, because it holds a place among the transfers. */
const REFRESH_WAIT_MS_MAX = 1_000;
const SILENCE = {
  lastMsMax: 15_000,
  /** While another process is left to try, so that a call reaches it within the default timeout of 30 seconds. */
  beforeNextMsMax: 5_000,
};
/** How the last request to a process ended, from the best to the worst. */
const RANKS = { served: 0, failed: 1, unreachable: 2 };

export interface BlobEndpointOptions {
  /** Runs requests to the coordinator. */
  readonly run: <T>(work: (client: Coordination) => Promise<T>) => Promise<T>;
  readonly layout: Layout;
  readonly tls?: ClientTls | undefined;
  /** Called whenever history shows that it is working on a transfer. */
  readonly onProgress?: () => void;
  /** Called for each chunk of a successful response. */
  readonly onData?: () => void;
}

type Call =
  | ({ readonly do: 'get' } & BlobReference)
  | ({ readonly do: 'put' } & BlobValue)
  | { readonly do: 'putAll'; readonly data: Buffer };

type Direction = 'download' | 'upload';

interface Outage {
  readonly error: BlobError;
  /** Calls fail until this time. */
  until: number;
  /** Resolves when the latest probe has ended or is overdue. */
  probe?: Promise<unknown>;
}

/** Finds a history process that answers, and authenticates requests to it. */
export class BlobEndpoint {
  readonly #options: BlobEndpointOptions;
  readonly #transport: BlobTransport;
  /** Separate, because a full store still serves downloads. */
  readonly #outages = new Map<Direction, Outage>();
  #state: HistoryState | undefined;
  #stateFreshUntil = 0;
  #refreshing: Promise<void> | undefined;
  #permit: Promise<string> | undefined;
  readonly #silence: typeof SILENCE;
  /** By address, the least recent first. */
  readonly #ranks = new Map<string, number>();

  constructor(options: BlobEndpointOptions, silence = SILENCE) {
    this.#silence = silence;
    this.#options = options;
    this.#transport = new BlobTransport(options.tls);
  }

  /** Returns a response with the status `ok`, `missing` or `lost`. @throws BlobError */
  async send(call: Call, signal: AbortSignal | undefined): Promise<BlobResponse> {
    const direction = toDirection(call);
    const { probe } = this.#outages.get(direction) ?? {};
    if (probe !== undefined) await probe;
    const outage = this.#outages.get(direction);
    if (outage !== undefined && performance.now() < outage.until) throw outage.error;
    const endProbe = outage && beginProbe(outage);
    let response: BlobResponse;
    try {
      response = await this.#tryServers(call, signal);
      this.#outages.delete(direction);
    } catch (cause) {
      if (outage !== undefined) outage.until = 0;
      this.#forget();
      if (codeOf(cause) === 'value_refused') throw cause;
      const error = toUnavailableError(`The blob store is unavailable: ${messageOf(cause)}`);
      if (signal?.aborted !== true) this.#outages.set(direction, { error, until: performance.now() + REST_MS });
      throw error;
    } finally {
      endProbe?.();
    }
    if (response.status !== BLOB_STATUS.unreplicated) return response;
    const message = `${response.body.toString('utf8', 0, 500)} ${UNREPLICATED_ADVICE}`;
    throw new BlobError({ code: 'blob_store_unavailable', isUnreplicated: true }, message);
  }

  #forget(): void {
    this.#state = undefined;
    this.#permit = undefined;
  }

  async #read(): Promise<HistoryState | undefined> {
    const { run, layout } = this.#options;
    this.#state = await run((client) => new HistoryStore(client, layout.root).read());
    this.#stateFreshUntil = performance.now() + STATE_FRESH_MS;
    return this.#state;
  }

  /** If the read fails, the older list stays in use. */
  #refresh(): Promise<void> {
    const end = () => {
      this.#refreshing = undefined;
    };
    this.#refreshing ??= withTimeout(this.#read().then(end, end), REFRESH_WAIT_MS_MAX).then(() => {});
    return this.#refreshing;
  }

  async #tryServers(call: Call, signal: AbortSignal | undefined): Promise<BlobResponse> {
    const { layout } = this.#options;
    const cached = this.#state;
    if (cached !== undefined && performance.now() >= this.#stateFreshUntil) await this.#refresh();
    const { servers = [], token = '' } = this.#state ?? (await this.#read()) ?? {};
    const candidates = this.#sort(servers);
    const namespace = namespaceAt(layout.root)?.namespace ?? NAMESPACE_DEFAULT;
    let lost: BlobResponse | undefined;
    let reason = 'no history process is connected';
    const onProgress = () => {
      // Other calls need not fail until a slow transfer has finished.
      this.#outages.delete(toDirection(call));
      this.#options.onProgress?.();
    };
    for (const [at, { address, blobs }] of candidates.entries()) {
      const silenceMsMax = at === candidates.length - 1 ? this.#silence.lastMsMax : this.#silence.beforeNextMsMax;
      const md5 =
        call.do === 'put' && blobs === 's3' && isMd5Allowed() ? await hashInSlices('md5', call.data) : undefined;
      const request = call.do === 'get' ? call : { ...call, md5, permit: await this.#ensurePermit(token) };
      const response = await this.#transport
        .send(
          address,
          { ...request, namespace, token },
          { signal, silenceMsMax, onProgress, onData: this.#options.onData },
        )
        .catch((error: unknown) => ({ status: 0, body: Buffer.from(messageOf(error) || `${codeOf(error)}`) }));
      const refusal = call.do === 'get' ? BLOB_STATUS.missing : BLOB_STATUS.unreplicated;
      if (response.status === BLOB_STATUS.ok || response.status === refusal) {
        this.#rank(address, RANKS.served);
        return response;
      }
      // Another process may have the blob, if this one's store lags behind.
      if (response.status === BLOB_STATUS.lost && call.do === 'get') lost = response;
      // A revocation replaces the token, and a permit ends with its session.
      if (response.status === BLOB_STATUS.unauthorized && cached !== undefined) {
        this.#forget();
        return this.#tryServers(call, signal);
      }
      // A caller's timeout can be too short to show a silence. Its next call still starts elsewhere.
      this.#rank(address, response.status === 0 && signal?.aborted !== true ? RANKS.unreachable : RANKS.failed);
      reason = `${address}: ${response.body.toString('utf8', 0, 500)}`;
      if (signal?.aborted === true) break;
    }
    if (lost !== undefined) return lost;
    throw toUnavailableError(reason);
  }

  /** Among processes that have failed alike, the one that was tried longest ago comes first. */
  #sort<Server extends { readonly address: string }>(servers: readonly Server[]): Server[] {
    for (const address of this.#ranks.keys())
      if (!servers.some((server) => server.address === address)) this.#ranks.delete(address);
    const tried = [...this.#ranks.keys()];
    const toRank = ({ address }: Server) => this.#ranks.get(address) ?? RANKS.failed;
    return servers.toSorted((a, b) => toRank(a) - toRank(b) || tried.indexOf(a.address) - tried.indexOf(b.address));
  }

  #rank(address: string, rank: number): void {
    this.#ranks.delete(address);
    this.#ranks.set(address, rank);
  }

  /** The coordinator decides who may upload: only submitters and workers can create this znode. */
  #ensurePermit(token: string): Promise<string> {
    const { run, layout } = this.#options;
    this.#permit ??= run(async (client) => {
      const permit = this.#transport.toPermit(`${client.sessionId}`);
      try {
        await client.create(`${layout.blobs}/${toPermitName(permit, token)}`, null, { mode: 'ephemeral' });
      } catch (cause) {
        const message = 'Storing a large value requires the submitter or worker role.';
        if (codeOf(cause) === 'no_auth') throw new BlobError({ code: 'value_refused' }, message, { cause });
        ignoreCodes('node_exists')(cause);
      }
      return permit;
    });
    return this.#permit;
  }
}

/** Returns the function that ends the probe. */
function beginProbe(outage: Outage): () => void {
  const { promise, resolve } = deferred<void>();
  outage.until = Number.POSITIVE_INFINITY;
  outage.probe = withTimeout(promise, PROBE_WAIT_MS_MAX);
  return resolve;
}

function toDirection(call: Call): Direction {
  return call.do === 'get' ? 'download' : 'upload';
}
