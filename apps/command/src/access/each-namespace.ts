// Each namespace has its own roles and ACLs, so a command for the whole cluster visits them all.
import { AccessStore } from '@reeve/access';
import { ignoreCodes } from '@reeve/base';
import type { Client } from '@reeve/client';
import { listOtherRoots } from '@reeve/operations/namespaces/namespace-roots';
import { CliError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { count } from '../output/format.ts';

/** The roles of one namespace. */
export interface NamespaceAccess {
  readonly namespace: string;
  readonly root: string;
  readonly store: AccessStore;
}

/** The result for one namespace. It is skipped if the caller lacks the role there. */
export type Visit<Result> = { readonly namespace: string } & (Result | { readonly skipped: true });

/** Runs `work` in each namespace but the default one, unless the user has named a namespace. */
export async function visitOtherNamespaces<Result extends object>(
  { settings, signal }: Context,
  client: Client,
  work: (access: NamespaceAccess) => Promise<Result>,
): Promise<readonly Visit<Result>[]> {
  if (settings.isNamespaceNamed) return [];
  const visits: Visit<Result>[] = [];
  for (const { namespace, root } of await listOtherRoots(client, settings.root, { signal })) {
    const access = { namespace, root, store: new AccessStore(client, root) };
    const result = await work(access).catch(ignoreCodes('no_auth', 'not_an_operator', 'no_operator'));
    visits.push({ namespace, ...(result ?? { skipped: true }) });
  }
  return visits;
}

export function isVisited<Result extends object>(visit: Visit<Result>): visit is { namespace: string } & Result {
  return !('skipped' in visit);
}

export function listSkipped(visits: readonly Visit<object>[]): readonly string[] {
  return visits.filter((visit) => 'skipped' in visit).map(({ namespace }) => namespace);
}

/** A change that missed a namespace has failed. @throws CliError `no_auth` */
export function requireNoneSkipped(visits: readonly Visit<object>[]): void {
  const skipped = listSkipped(visits);
  if (skipped.length === 0) return;
  const advice = `Ask an operator there to run this command with -n ${skipped[0]}. To change only one namespace, name it with -n.`;
  throw new CliError(
    { code: 'no_auth', advice },
    `Skipped ${count(skipped.length, 'namespace')} without the operator role: ${skipped.join(', ')}. The others were changed.`,
  );
}
