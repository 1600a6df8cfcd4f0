import type { Coordination, RequestOptions } from '@reeve/client';
import { SensitiveStore } from '@reeve/task-store';
import type { Layout } from '@reeve/tasks';

/** The sensitive paths that workers have declared for a handler. */
export interface DeclaredPaths {
  readonly handler: string;
  readonly paths: readonly string[];
}

export async function listSensitivePaths(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<readonly DeclaredPaths[]> {
  const declared = await new SensitiveStore(client, layout).read(request);
  return Object.entries(declared).map(([handler, paths]) => ({ handler, paths }));
}

/** Removes the paths. If the handler lacks one of them, it changes nothing and returns that one. */
export async function unmaskPaths(
  client: Coordination,
  layout: Layout,
  { handler, paths, ...request }: DeclaredPaths & RequestOptions,
): Promise<string | undefined> {
  const declared = (await listSensitivePaths(client, layout, request)).find((one) => one.handler === handler);
  const unknown = paths.find((path) => !declared?.paths.includes(path));
  if (unknown === undefined) await new SensitiveStore(client, layout).remove({ [handler]: paths }, request);
  return unknown;
}
