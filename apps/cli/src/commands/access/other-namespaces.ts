// Each namespace has its own roles and ACLs, so applying them in one leaves the others as they are.
import { AccessStore, type Closing } from '@reeve/access';
import { ignoreCodes } from '@reeve/base';
import type { Client } from '@reeve/client';
import { NamespaceStore } from '@reeve/task-store';
import { NAMESPACE_DEFAULT, namespaceRoot } from '@reeve/tasks/namespace-name';
import type { Context } from '../../context.ts';
import { count } from '../../output/format.ts';

/** The result for one namespace. It is skipped if the caller is not its operator. */
export type Renewal = { readonly namespace: string } & (Closing | { readonly skipped: true });

/** Applies the roles again in each other namespace where they are in effect. */
export async function renewOtherNamespaces(
  context: Context,
  client: Client,
  apply: (store: AccessStore) => Promise<Closing>,
): Promise<readonly Renewal[]> {
  const { settings, output, signal } = context;
  const names = await new NamespaceStore(client, settings.place.root, { signal }).candidates();
  const renewals: Renewal[] = [];
  for (const [namespace, store] of openOthers(context, client, [NAMESPACE_DEFAULT, ...names])) {
    const record = await store.read({ signal }).catch(ignoreCodes('no_auth'));
    if (record?.state === 'planned') continue;
    const closing = record && (await apply(store).catch(ignoreCodes('not_an_operator')));
    if (closing === undefined)
      output.note(
        `Warning: skipped namespace ${namespace}. Ask its operator to run: reeve -n ${namespace} access apply`,
      );
    else context.onChange?.({ root: namespaceRoot({ ...settings.place, namespace }) });
    renewals.push({ namespace, ...(closing ?? { skipped: true }) });
  }
  return renewals;
}

/** Names those that are open, or have the ACLs of an earlier release. Omits those that the caller may not read. */
export async function warnAboutOtherNamespaces(context: Context, client: Client): Promise<void> {
  const { settings, output, signal } = context;
  const names = await new NamespaceStore(client, settings.place.root, { signal }).names().catch(ignoreCodes('no_auth'));
  const open: string[] = [];
  const outdated: string[] = [];
  for (const [namespace, store] of openOthers(context, client, names ?? [])) {
    const record = await store.read({ signal }).catch(ignoreCodes('no_auth'));
    if (record?.state === 'planned') open.push(namespace);
    else if (await store.hasOutdatedRights({ signal }).catch(ignoreCodes('no_auth'))) outdated.push(namespace);
  }
  const list = (some: readonly string[]) => `${count(some.length, 'other namespace')}: ${some.join(', ')}`;
  if (open.length > 0)
    output.note(
      `Warning: access control is not enabled in ${list(open)}. Grant and apply roles in each, with --namespace.`,
    );
  if (outdated.length > 0)
    output.note(
      `Warning: an earlier version has applied the roles in ${list(outdated)}. Workflows and child tasks fail there until an operator runs "reeve access apply --all-namespaces".`,
    );
}

function openOthers({ settings }: Context, client: Client, names: readonly string[]): ReadonlyMap<string, AccessStore> {
  const { root, namespace: own } = settings.place;
  const others = names.filter((namespace) => namespace !== own);
  return new Map(others.map((namespace) => [namespace, new AccessStore(client, namespaceRoot({ root, namespace }))]));
}
