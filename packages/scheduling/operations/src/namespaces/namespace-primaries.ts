import { eachLimited } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { MembershipReader } from '@reeve/sdk-core/waiting/membership-reader';
import { NamespaceStore } from '@reeve/task-store';
import { Layout, namespaceRoot } from '@reeve/tasks';
import type { NamespaceLead } from '../query/overview.ts';

const READS_IN_FLIGHT = 16;

/** Reads the primary and standbys of each namespace. Returns none if only the default namespace exists. */
export async function readLeads(
  client: Coordination,
  root: string,
  request: RequestOptions,
): Promise<readonly NamespaceLead[]> {
  const names = await new NamespaceStore(client, root, request).names();
  if (names.length === 1) return [];
  const found = new Map<string, NamespaceLead>();
  await eachLimited(names, READS_IN_FLIGHT, async (name) => {
    found.set(name, await readLead(client, { root, namespace: name }, request));
  });
  return names.flatMap((name) => found.get(name) ?? []);
}

/** Reads the primary and standbys of one namespace. */
export async function readLead(
  client: Coordination,
  place: { readonly root: string; readonly namespace: string },
  request: RequestOptions,
): Promise<NamespaceLead> {
  const masters = await new MembershipReader(client, new Layout(namespaceRoot(place)), request).masters();
  const primary = masters.find(({ role }) => role === 'primary')?.masterId;
  const backups = masters.filter(({ role }) => role === 'backup').map(({ masterId }) => masterId);
  return { name: place.namespace, ...(primary !== undefined && { primary }), backups };
}
