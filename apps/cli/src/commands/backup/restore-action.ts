import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { listManifests, type Manifest } from '@reeve/backup/repository/manifest';
import { openRepository } from '@reeve/backup/repository/repository';
import { findBackup } from '@reeve/backup/repository/verify';
import { describeOtherFleets, formatCandidate, requireComplete } from '@reeve/backup/restore/choose-backup';
import { prepareDirectory } from '@reeve/backup/restore/hand-over';
import { type HostTarget, type RestoredHost, restoreFile, restoreHost } from '@reeve/backup/restore/restore-host';
import { StageProgress } from '@reeve/backup/stage-progress';
import { refusal, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { runnerUser } from '@reeve/command/input/user';
import { renderDetails } from '@reeve/command/output/details';
import { count } from '@reeve/command/output/format';
import { barStream } from '@reeve/command/output/progress';
import { isCoordinatorFile } from '@reeve/storage';
import { NAMESPACE_DEFAULT } from '@reeve/tasks/namespace-name';
import { PRIMARY_EPOCHS } from '../coordinator/backup-command.ts';
import type { RawRestore } from './options.ts';
import { isBackupFile } from './repository-actions.ts';
import { findPlaces, type RestorePlaces } from './restore-places.ts';

/** `reeve restore`. */
export async function restore(context: Context, raw: RawRestore): Promise<void> {
  const { output, signal } = context;
  const places = await findPlaces(raw);
  const { releases: directory, namespace = NAMESPACE_DEFAULT } = places;
  const target: HostTarget = {
    coordinator: places.coordinator && {
      ...places.coordinator,
      versionFences: PRIMARY_EPOCHS,
      fenceAbove: raw.fenceAbove,
      signal,
    },
    history: places.history,
    agent: directory === undefined ? undefined : { directory, namespace },
    force: raw.force === true,
  };
  if (isBackupFile(raw)) {
    if (target.coordinator === undefined)
      throw usageError(
        `${raw.from} has only the data of the coordinators`,
        'Pass --config or --data-dir of a coordinator.',
      );
    const restored = await asOwner({ ...places, history: undefined, releases: undefined }, () =>
      restoreFile(target, raw.from),
    );
    await output.show({ file: raw.from, ...restored }, () => `Restored ${raw.from}\n${describe(restored, context)}`);
    output.warn('This file has only the data of the coordinators: no large values, releases or history.');
  } else {
    const repository = openRepository(raw.from, '--from', { ...process.env, ...places.backupEnv });
    const manifest = await findBackup(repository, raw.backup);
    if (raw.allowIncomplete !== true)
      requireComplete(manifest, listManifests(await repository.listBackups()), Date.now());
    if (raw.agentDir !== undefined && target.agent !== undefined) requireAgentNamespace(manifest, raw.namespace);
    const progress = new StageProgress(barStream(output), output);
    const work = () => restoreHost(target, { repository, manifest, progress, signal }).finally(() => progress.stop());
    const restored = await asOwner(places, work);
    const { id, at, problems } = manifest;
    const skipped = listSkipped(manifest, restored);
    const heading = `Restored backup ${formatCandidate(manifest, Date.now())} of ${new Date(at).toISOString()}`;
    await output.show({ id, at, ...restored, skipped, problems }, () => `${heading}\n${describe(restored, context)}`);
    for (const problem of problems) output.warn(`The backup is incomplete. ${problem}`);
    const fleetNamespaces = listOtherNamespaces(manifest, target);
    const otherFleets = restored.coordinator && describeOtherFleets({ ...manifest, fleetNamespaces });
    if (otherFleets !== undefined) output.warn(otherFleets);
    if (skipped.length > 0 && raw.only === undefined)
      output.note(`Not restored here: ${skipped.join(', ')}. Restore backup ${id} on the servers that run them.`);
  }
  if (places.coordinator === undefined) return;
  const myid = join(places.coordinator.dataDirectory, 'myid');
  if (places.needsId === true && !existsSync(myid))
    output.note(`Write this member's id to ${myid} before you start it.`);
  output.note(
    'At-most-once tasks that may have run since the backup finish as lost; check them, then retry or delete them.',
  );
}

/** A directory does not show which namespace its agent serves, and a wrong guess would give it another team's code. */
function requireAgentNamespace(manifest: Manifest, namespace: string | undefined): void {
  const known = listReleaseNamespaces(manifest);
  if (known.every((name) => name === (namespace ?? NAMESPACE_DEFAULT))) return;
  if (namespace !== undefined && known.includes(namespace)) return;
  throw usageError(
    namespace === undefined
      ? '--agent-dir requires --namespace for this backup'
      : `The backup has no releases of namespace ${namespace}`,
    `Pass the namespace of the agent. The backup has releases of: ${known.join(', ')}.`,
  );
}

function listReleaseNamespaces({ releases }: Manifest): string[] {
  return [...new Set(releases.flatMap(({ namespaces = [] }) => namespaces))];
}

/** The namespaces whose releases are not restored here. Without an agent, it omits the default namespace. */
function listOtherNamespaces(manifest: Manifest, { agent }: HostTarget): string[] {
  return listReleaseNamespaces(manifest).filter((name) => name !== (agent?.namespace ?? NAMESPACE_DEFAULT));
}

/** Runs the restore, gives its files to the users of the services, and explains a failure of the disk. */
async function asOwner(places: RestorePlaces, work: () => Promise<RestoredHost>): Promise<RestoredHost> {
  const { coordinator, history, releases } = places;
  const [user, agentUser] = [places.user, places.agentUser].map((name) =>
    name === undefined ? undefined : runnerUser(name),
  );
  const directories = coordinator === undefined ? [] : [coordinator.dataDirectory, coordinator.logDirectory];
  const isHistoryFile = (name: string) => name === 'blobs' || name.startsWith('history.db');
  const handOvers: (() => Promise<void>)[] = [];
  const prepare = (...call: Parameters<typeof prepareDirectory>) => handOvers.push(prepareDirectory(...call));
  try {
    if (places.dataDir !== undefined) prepare(places.dataDir, () => false, user);
    for (const directory of directories) prepare(directory, isCoordinatorFile, user);
    if (history?.database.kind === 'sqlite') prepare(history.database.directory, isHistoryFile, user);
    if (releases !== undefined) prepare(releases, (name) => name === 'releases', agentUser);
    return await work();
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    throw refusal(
      `Cannot restore: ${error.message}`,
      'Check the permissions and the free space, and repeat the command.',
    );
  } finally {
    for (const handOver of handOvers) await handOver();
  }
}

function listSkipped(manifest: Manifest, restored: RestoredHost): readonly string[] {
  return [
    restored.coordinator === undefined ? 'coordinator' : [],
    manifest.history !== undefined && restored.history === undefined ? 'history' : [],
    manifest.releases.length > 0 && restored.releases === undefined ? 'releases' : [],
  ].flat();
}

function describe({ coordinator, history, releases, replaced }: RestoredHost, { output }: Context): string {
  const database =
    history?.database === 'kept' ? 'kept the existing database' : count(history?.runs ?? 0, 'archived run');
  return renderDetails(
    [
      [
        'coordinator',
        coordinator && `${coordinator.dataDirectory}; new fencing tokens exceed ${coordinator.fenceAbove}`,
      ],
      ['history', history && `${database}, and added ${count(history.blobs, 'large value')}`],
      ['releases', releases?.toString()],
      ['replaced', replaced.length === 0 ? undefined : replaced.join('\n')],
    ],
    output,
  );
}
