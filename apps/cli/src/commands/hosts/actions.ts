import type { Context } from '@reeve/command/context';
import type { RawBackups } from '@reeve/command/input/cluster-options';
import { readClusterDirectory } from '@reeve/hosts/cluster-directory';
import { adoptHosts } from '@reeve/hosts/deploy/adopt-hosts';
import { applyHosts, previewHosts, restartInstalled } from '@reeve/hosts/deploy/apply-hosts';
import { changeHosts, type HostChange } from '@reeve/hosts/deploy/change-hosts';
import { Deployment, type DeploymentOptions } from '@reeve/hosts/deploy/deployment';
import { type RestoreRequest, restoreHosts } from '@reeve/hosts/deploy/restore-hosts';
import { noteLocalBackups, noteOutdatedCopies, readOwnVersion, readServeChoices } from '@reeve/hosts/serve-choices';

const WAIT_MS = 5 * 60_000;
const DRAIN_MS = 15 * 60_000;

/** Parsed options of `reeve cluster`. */
export interface RawCluster
  extends Omit<DeploymentOptions, 'directory' | 'version' | 'wait' | 'drain'>,
    Partial<Pick<DeploymentOptions, 'wait' | 'drain'>> {
  readonly dryRun?: true;
}

type ClusterOptions = RawCluster & { readonly directory: string };

/** `reeve cluster apply`. */
export async function apply(context: Context, options: ClusterOptions, names: readonly string[]): Promise<void> {
  const deployment = await open(context, options);
  if (options.upgrade) await noteOutdatedCopies(context.output, deployment.files);
  await (options.dryRun ? previewHosts : applyHosts)(deployment, names);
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
export async function restore(
  context: Context,
  directory: string,
  request: RawCluster & RestoreRequest,
): Promise<void> {
  const options = { ...request, directory };
  await restoreHosts(await open(context, options), request);
  if (request.hosts !== undefined) noteNewAddresses(context, options);
}

/** `reeve cluster adopt`. */
export async function adopt(context: Context, directory: string, raw: RawCluster & RawBackups): Promise<void> {
  const files = await readClusterDirectory(directory);
  const deployment = new Deployment(context, await withDefaults({ ...raw, directory }), files);
  await adoptHosts(deployment, await readServeChoices(raw));
  noteLocalBackups(context.output, raw);
}

async function open(context: Context, options: ClusterOptions): Promise<Deployment> {
  return Deployment.open(context, await withDefaults(options));
}

async function withDefaults(options: ClusterOptions): Promise<DeploymentOptions> {
  return { wait: WAIT_MS, drain: DRAIN_MS, ...options, version: await readOwnVersion() };
}

function noteNewAddresses({ output }: Context, { directory }: ClusterOptions): void {
  output.note(
    `The addresses have changed. Give ${directory}/prometheus_config to Prometheus, and ${directory}/*.env to their users.`,
  );
}
