import { readClusterDirectory } from '../../cluster/cluster-directory.ts';
import { adoptHosts } from '../../cluster/hosts/adopt-hosts.ts';
import { applyHosts, previewHosts, restartInstalled } from '../../cluster/hosts/apply-hosts.ts';
import { changeHosts, type HostChange } from '../../cluster/hosts/change-hosts.ts';
import { Deployment, type DeploymentOptions } from '../../cluster/hosts/deployment.ts';
import { type RestoreRequest, restoreHosts } from '../../cluster/hosts/restore-hosts.ts';
import { noteLocalBackups, noteOutdatedCopies, readOwnVersion, readServeChoices } from '../../cluster/serve-choices.ts';
import type { Context } from '../../context.ts';
import type { RawBackups } from '../../input/cluster-options.ts';

export type ClusterOptions = Omit<DeploymentOptions, 'version'>;

/** `reeve cluster apply`. */
export async function apply(
  context: Context,
  options: ClusterOptions,
  { names, dryRun }: { readonly names: readonly string[]; readonly dryRun?: true },
): Promise<void> {
  const deployment = await open(context, options);
  if (options.upgrade) await noteOutdatedCopies(context.output, deployment.files);
  await (dryRun ? previewHosts : applyHosts)(deployment, names);
}

/** `reeve cluster restart`. */
export async function restart(context: Context, options: ClusterOptions, names: readonly string[]): Promise<void> {
  await restartInstalled(await open(context, options), names);
}

/** `reeve cluster add`, `remove` and `replace`. */
export async function change(context: Context, options: ClusterOptions, hostChange: HostChange): Promise<void> {
  await changeHosts(await open(context, options), hostChange);
  if (hostChange.joining !== hostChange.leaving) noteNewAddresses(context, options);
}

/** `reeve cluster restore`. */
export async function restore(context: Context, options: ClusterOptions, request: RestoreRequest): Promise<void> {
  await restoreHosts(await open(context, options), request);
  if (request.hosts !== undefined) noteNewAddresses(context, options);
}

/** `reeve cluster adopt`. */
export async function adopt(context: Context, options: ClusterOptions, raw: RawBackups): Promise<void> {
  const files = await readClusterDirectory(options.directory);
  const deployment = new Deployment(context, { ...options, version: await readOwnVersion() }, files);
  await adoptHosts(deployment, await readServeChoices(raw));
  noteLocalBackups(context.output, raw);
}

async function open(context: Context, options: ClusterOptions): Promise<Deployment> {
  return Deployment.open(context, { ...options, version: await readOwnVersion() });
}

function noteNewAddresses({ output }: Context, { directory }: ClusterOptions): void {
  output.note(
    `The addresses have changed. Give ${directory}/prometheus_config to Prometheus, and ${directory}/*.env to their users.`,
  );
}
