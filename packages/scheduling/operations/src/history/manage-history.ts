import type { Coordination } from '@reeve/client';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import { MembershipReader } from '@reeve/sdk-core/waiting/membership-reader';
import { countRunning, findMissingStandby, HistoryStore, listBlobProblems, updateBlobRecord } from '@reeve/task-store';
import { Layout, listBlobWaits } from '@reeve/tasks';
import { listNamespaceRoots } from '../namespaces/namespace-roots.ts';

/** Reads what the coordinators know about a namespace's history. Returns undefined if it is not enabled. */
export async function readHistoryHealth(client: Coordination, root: string) {
  const [state, awaitingBlob] = await Promise.all([
    new HistoryStore(client, root).read(),
    new MembershipReader(client, new Layout(root), {}).workers().then(listBlobWaits),
  ]);
  return state && { ...state, awaitingBlob, blobProblems: listBlobProblems(state), standby: findMissingStandby(state) };
}

/**
 * Records that the lost blobs are given up. The store itself is given up only if no process serves it, or a
 * misconfigured second process could take its place. Returns undefined if the cluster has never had a blob store.
 */
export async function acceptBlobLoss(client: Coordination, root: string): Promise<'blobs' | 'store' | undefined> {
  return (await client.exists(new Layout(root).blobs)) && recordAcceptance(client, root);
}

async function recordAcceptance(client: Coordination, root: string): Promise<'blobs' | 'store'> {
  const servers = (await new HistoryStore(client, root).read())?.servers ?? [];
  const isServed = servers.some(({ blobProblem }) => blobProblem === undefined || blobProblem.kind === 'corrupt');
  const accepted = isServed ? 'blobs' : 'store';
  const [, ...others] = await listNamespaceRoots(client, root);
  for (const other of others) await updateBlobRecord(client, new Layout(other.root), () => ({ accepted: 'blobs' }));
  await updateBlobRecord(client, new Layout(root), () => ({ accepted }));
  return accepted;
}

/** Turns history off in all namespaces, and returns their names. @throws ReeveError `refused` */
export async function disableHistory(
  client: Coordination,
  root: string,
  { forget }: { readonly forget?: true },
): Promise<readonly string[]> {
  const namespaces = await listNamespaceRoots(client, root);
  for (const namespace of namespaces) {
    const store = new HistoryStore(client, namespace.root);
    if ((await store.disable()) === 'running')
      throw refused(
        'A history process is running',
        'Stop every history process first. "reeve history status" lists them.',
      );
    if (forget) await store.forget();
  }
  if (forget) await recordAcceptance(client, root);
  return namespaces.map(({ namespace }) => namespace);
}

/** Stops expecting a standby in all namespaces, and returns their names. @throws ReeveError `refused` */
export async function forgetStandby(client: Coordination, root: string): Promise<readonly string[]> {
  const { servers = [] } = (await new HistoryStore(client, root).read()) ?? {};
  const configured = servers.find(({ expectedProcesses = 1 }) => expectedProcesses > 1);
  if (configured !== undefined)
    throw refused(
      `History on ${configured.host} is configured to expect ${configured.expectedProcesses} processes`,
      'Restart it with a lower --expect-processes, or history.expectProcesses under "reeve serve".',
    );
  if (countRunning({ servers }) > 1)
    throw refused('A history standby is running', 'Stop it first. "reeve history status" lists the processes.');
  const namespaces = await listNamespaceRoots(client, root);
  for (const namespace of namespaces) await new HistoryStore(client, namespace.root).forgetStandby();
  return namespaces.map(({ namespace }) => namespace);
}

function refused(message: string, advice: string): ReeveError {
  return new ReeveError({ code: 'refused', advice }, message);
}
