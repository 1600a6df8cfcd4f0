import { codeOf, formatNames, ignoreCodes, messageOf, tryParseJson } from '@reeve/base';
import { addPlainFolders, listRequiredFolders } from '../cluster/initialise.ts';
import type { PrimaryStore } from '../primary/primary-store.ts';
import type { Target } from '../target.ts';
import { TaskStoreError } from '../task-store-error.ts';
import { DATA_VERSION, encodeDataRecord, readDataRecord } from './data-version.ts';
import type { MigrationContext } from './migration-step.ts';
import { listOtherProcesses } from './other-processes.ts';
import { STEPS } from './steps.ts';
import { surveyTasks, type TaskSurvey } from './task-survey.ts';

export interface MigrationOptions extends Target {
  readonly store: Pick<PrimaryStore, 'write' | 'since' | 'epoch'>;
  /** Called before each step. */
  readonly onStep: (name: string) => void;
}

/**
 * The part that a master does before it watches the tree and stands for election: it adds the folders that old data lacks.
 * Idempotent, and safe for concurrent masters.
 *
 * @throws TaskStoreError `data_newer`
 */
export async function prepareMigration({ client, layout }: Target): Promise<void> {
  if ((await readDataRecord(client, layout)).version === DATA_VERSION) return;
  await addPlainFolders(client, listRequiredFolders(layout));
  const primary = Object(tryParseJson((await client.getData(layout.primary)).data));
  const familiesSince = primary.features?.includes('families') ? (primary.familiesSince ?? 0) : undefined;
  await client
    .create(layout.dataVersion, encodeDataRecord({ version: 1, familiesSince }))
    .catch(ignoreCodes('node_exists'));
}

/**
 * Returns whether the data has to be migrated. Call it before taking over.
 *
 * @throws TaskStoreError `migration_blocked` while a process of another protocol uses the data; `data_newer`
 */
export async function checkMigration(target: Target): Promise<boolean> {
  if ((await readDataRecord(target.client, target.layout)).version === DATA_VERSION) return false;
  // A copy may have replaced the data since the master started.
  await prepareMigration(target);
  const others = (await listOtherProcesses(target)).flatMap(({ description, isIdle }) => (isIdle ? [] : description));
  if (others.length === 0) return true;
  const reason = `Stop the processes of the earlier version: ${formatNames(others)}.`;
  throw new TaskStoreError({ code: 'migration_blocked', root: target.layout.root, reason });
}

/**
 * Brings a namespace's data to the current version. The version is written after its steps, so a successor repeats those of
 * an interrupted migration.
 *
 * @throws TaskStoreError `migration_blocked`, `data_newer`, `deposed`
 */
export async function migrate({ client, layout, store, onStep }: MigrationOptions): Promise<void> {
  const found = await readDataRecord(client, layout);
  const block = (reason: string) => new TaskStoreError({ code: 'migration_blocked', root: layout.root, reason });
  const write: MigrationContext['write'] = async (items) => {
    const refusals = await store.write({ items, toParts: (parts) => parts, ordered: true });
    const refusal = refusals.find((one) => one !== undefined && one.code !== 'no_node');
    if (refusal !== undefined) throw block(`Another client has changed the data meanwhile (${refusal.code}).`);
  };
  let survey: Promise<TaskSurvey> | undefined;
  const context: MigrationContext = {
    client,
    layout,
    found,
    write,
    term: `${store.since}-${store.epoch}`,
    surveyTasks: () => (survey ??= surveyTasks({ client, layout })),
  };
  try {
    for (let version = found.version + 1; version <= DATA_VERSION; version += 1) {
      for (const step of STEPS.filter((one) => one.version === version)) {
        onStep(step.name);
        await step.run(context);
      }
      await write([[{ op: 'setData', path: layout.dataVersion, data: encodeDataRecord({ version }) }]]);
    }
  } catch (error) {
    const code =
      error instanceof TaskStoreError && error.facts.code === 'not_initialisable' ? error.facts.reason : codeOf(error);
    if (code === 'no_auth') throw block(`As an operator, run "reeve access apply". ${messageOf(error)}`);
    if (code === 'quota_exceeded' || code === 'throttled_op') throw block(`${messageOf(error)} Raise the limit.`);
    throw error;
  }
}
