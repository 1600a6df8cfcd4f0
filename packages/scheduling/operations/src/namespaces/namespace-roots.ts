import type { Coordination, RequestOptions } from '@reeve/client';
import { createRoot, NamespaceStore } from '@reeve/task-store';
import { Layout } from '@reeve/tasks';
import { type NamespaceLocation, namespaceRoot } from '@reeve/tasks/namespace-name';

export interface NamespaceRoot {
  readonly namespace: string;
  readonly root: string;
}

/** Rejects with `namespace_unknown` unless the namespace exists. */
export async function assertNamespaceExists(client: Coordination, place: NamespaceLocation): Promise<void> {
  await new NamespaceStore(client, place.root).existing(place.namespace);
}

/** Creates the root znode as the first master would, unless it exists. Rejects with `roles_required` if it must not be open. */
export function ensureRoot(client: Coordination, root: string): Promise<void> {
  return createRoot(client, new Layout(root));
}

/** Lists the namespaces of the cluster at `root`, the default one first. */
export async function listNamespaceRoots(client: Coordination, root: string): Promise<readonly NamespaceRoot[]> {
  return toRoots(root, await new NamespaceStore(client, root).names());
}

/** Lists every root znode but the default namespace's, also one that is unreadable or not a namespace yet. */
export async function listOtherRoots(
  client: Coordination,
  root: string,
  request: RequestOptions,
): Promise<readonly NamespaceRoot[]> {
  return toRoots(root, await new NamespaceStore(client, root, request).candidates());
}

function toRoots(root: string, names: readonly string[]): readonly NamespaceRoot[] {
  return names.map((namespace) => ({ namespace, root: namespaceRoot({ root, namespace }) }));
}
