import { randomBytes } from 'node:crypto';
import {
  closeSync,
  existsSync,
  fchmodSync,
  fchownSync,
  fsyncSync,
  openSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { codeOf, messageOf } from '@reeve/base';
import { PRIVATE_FILE } from '@reeve/base/private-files';
import { usageError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import { showTable } from '@reeve/command/output/table';
import { type Reeve, ReeveError } from '@reeve/sdk';
import { getSession, listReceivedKeys } from '@reeve/sdk/changing';
import { KEY_BYTES, KEY_FILE_VARIABLE, keepEncrypted, readKeyFile, requireKeyId } from '@reeve/sdk-core/encryption';
import type { TaskId } from '@reeve/tasks';

const PAGE_SIZE = 1_000;

interface KeyUse {
  /** Null stands for everything that is not encrypted. */
  readonly keyId: string | null;
  unfinished: number;
  finished: number;
  archived: number;
  schedules: number;
}

/** `reeve encryption add-key` */
export async function addKey({ output }: Context, keyId: string, raw: { readonly file?: string }): Promise<void> {
  requireKeyId(keyId, 'The argument');
  const given = raw.file || process.env[KEY_FILE_VARIABLE];
  if (!given) throw usageError('The key file is not named', `Pass --file, or set ${KEY_FILE_VARIABLE}.`);
  const file = existsSync(given) ? realpathSync(given) : given;
  replaceFile(file, () => {
    const keys = existsSync(file) ? readKeyFile(file) : new Map<string, string>();
    if (keys.has(keyId))
      throw usageError(
        `The key "${keyId}" exists already`,
        'Choose another id. Replacing a key would erase its tasks.',
      );
    const added = Object.fromEntries([...keys, [keyId, randomBytes(KEY_BYTES).toString('base64')]]);
    return `${JSON.stringify(added, null, 2)}\n`;
  });
  await (output.format === 'json' ? output.json({ keyId, file }) : output.line(`Added the key ${keyId} to ${file}.`));
  output.note('Keep a copy apart from the backups of the cluster. Without the key, its tasks cannot be read.');
}

/** A lost key erases its tasks, so the write is atomic and durable, and its temporary file excludes a second writer. */
function replaceFile(file: string, build: () => string): void {
  const temporary = `${file}.new`;
  let descriptor: number;
  try {
    descriptor = openSync(temporary, 'wx', PRIVATE_FILE.mode);
  } catch (error) {
    const advice =
      codeOf(error) === 'EEXIST' ? 'Another command is adding a key. If none is, delete that file.' : undefined;
    throw usageError(`Cannot write the key file: ${messageOf(error)}`, advice);
  }
  try {
    writeFileSync(descriptor, build());
    const before = statSync(file, { throwIfNoEntry: false });
    if (before !== undefined) {
      fchownSync(descriptor, before.uid, before.gid);
      fchmodSync(descriptor, before.mode);
    }
    fsyncSync(descriptor);
    renameSync(temporary, file);
  } catch (error) {
    rmSync(temporary);
    throw error;
  } finally {
    closeSync(descriptor);
  }
  // Windows cannot sync a directory.
  if (process.platform === 'win32') return;
  const directory = openSync(dirname(file), 'r');
  fsyncSync(directory);
  closeSync(directory);
}

/** `reeve encryption usage` */
export async function showUsage(context: Context): Promise<void> {
  const uses = await withReeve(context, (reeve) => countKeyUses(keepEncrypted(reeve), context.signal));
  const { output } = context;
  const columns = [
    { head: 'KEY', text: ({ keyId }: KeyUse) => keyId ?? '(not encrypted)' },
    ...(['unfinished', 'finished', 'archived', 'schedules'] as const).map((name) => ({
      head: name.toUpperCase(),
      text: (use: KeyUse) => String(use[name]),
    })),
  ];
  await showTable(output, columns, uses);
  if (uses.length === 0) output.note('There are no tasks and no schedules.');
}

/** @throws ReeveError `history_unavailable`, because a count that is too low would let an operator delete a key in use */
async function countKeyUses(reeve: Reeve, signal: AbortSignal): Promise<readonly KeyUse[]> {
  const uses = new Map<string | null, KeyUse>();
  const find = (keyId: string | null = null) =>
    uses.getOrInsertComputed(keyId, () => ({ keyId, unfinished: 0, finished: 0, archived: 0, schedules: 0 }));
  for (const { task } of await reeve.schedules.list({ signal })) find(task.encryptionKeyId).schedules += 1;
  let before: TaskId | undefined;
  do {
    const { tasks, next, incomplete } = await reeve.tasks.list({}, { limit: PAGE_SIZE, before, signal });
    if (incomplete !== undefined) throw new ReeveError({ code: incomplete.code }, incomplete.message);
    const live = tasks.flatMap(({ taskId, archived }) => (archived ? [] : taskId));
    const received = await listReceivedKeys(getSession(reeve), live, { signal });
    for (const { taskId, spec, status, archived } of tasks) {
      if (spec === undefined) continue;
      for (const keyId of new Set([spec.encryptionKeyId, ...(received.get(taskId) ?? [])]))
        find(keyId)[archived ? 'archived' : status ? 'finished' : 'unfinished'] += 1;
    }
    before = next;
  } while (before !== undefined);
  return [...uses.values()].sort((a, b) => (a.keyId ?? '').localeCompare(b.keyId ?? ''));
}
