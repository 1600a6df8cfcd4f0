import { type Backoff, codeOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { type Context, withReeve } from '@reeve/command/context';
import { queryAuditArchive } from '@reeve/operations/audit';
import { getSession } from '@reeve/sdk/following';
import type { HistoryCalls } from '@reeve/task-index';
import { BlobClient, BlobError } from '@reeve/task-store';
import { FleetStore } from '@reeve/task-store/fleets';
import { type BlobReference, namespaceRoot } from '@reeve/tasks';
import type { AuditListing, AuditQuery } from '@reeve/tasks/audit';

/** Retries for long enough to outlast a restart of history. */
const BACKOFF: Backoff = { baseMs: 250, factor: 2, ceilingMs: 4_000, jitter: 0.2 };
const TRIES_MAX = 6;

/** The running processes of one namespace, which hold what its tree refers to. */
export interface NamespaceSource {
  /** `deleted`: no task needs it any more. `lost`: one does, but the store lacks it or has other data. */
  downloadBlob(blob: BlobReference): Promise<Buffer | 'deleted' | 'lost'>;
  exportRuns(request: HistoryCalls['export']['request']): Promise<HistoryCalls['export']['response'] | undefined>;
  /** Returns undefined if history has no audit log. */
  listAudit(query: AuditQuery): Promise<AuditListing | undefined>;
  listAgents(): Promise<{ readonly token: string; readonly addresses: readonly string[] }>;
}

export function withNamespaceSource<T>(
  context: Context,
  namespace: string,
  work: (source: NamespaceSource) => Promise<T>,
): Promise<T> {
  const { signal } = context;
  const place = { root: context.settings.place.root, namespace };
  const settings = { ...context.settings, place, root: namespaceRoot(place) };
  const persist = <Result>(call: () => Promise<Result>) =>
    retry(call, {
      backoff: BACKOFF,
      signal,
      onError: (error, { failures }) => {
        const isOutage = ['blob_store_unavailable', 'history_unavailable'].includes(codeOf(error) ?? '');
        if (!isOutage || failures === TRIES_MAX) throw error;
      },
    });
  return withReeve({ ...context, settings }, (reeve) => {
    const { connection, layout, history } = getSession(reeve);
    const blobs = new BlobClient({ run: (call) => connection.run(call, { signal }), layout, tls: connection.tls });
    return work({
      downloadBlob: (blob) => persist(() => blobs.download(blob, signal).catch(toAbsence)),
      exportRuns: (request) => persist(() => history.call('export', request, { signal })),
      listAudit: async (query) =>
        (await persist(() => queryAuditArchive(getSession(reeve), [query], { signal })))?.listings[0],
      listAgents: () =>
        connection.run(
          async (client) => {
            const store = new FleetStore(client, layout.root);
            const addresses = (await store.hosts()).flatMap(({ agent }) => agent?.address ?? []);
            return { token: (await store.token()) ?? '', addresses };
          },
          { signal },
        ),
    });
  });
}

function toAbsence(error: unknown): 'deleted' | 'lost' {
  if (!(error instanceof BlobError)) throw error;
  if (error.facts.isLost === true || error.facts.isCorrupt === true) return 'lost';
  if (error.code === 'blob_missing') return 'deleted';
  throw error;
}
