import { usageError } from '../../cli-error.ts';
import { atPlatform, type Context, withReeve } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { askPerson } from '../../input/prompt.ts';
import { boundsText } from './show-namespaces.ts';

/** The options of `reeve namespaces delete`, as commander gives them. */
export interface RawDeleteNamespace {
  readonly confirm?: string;
}

/** The options of `reeve namespaces limit`, as commander gives them. */
export interface RawLimitNamespace {
  readonly tasks?: number | null;
  readonly bytes?: number | null;
  readonly workers?: number | null;
}

/** `reeve namespaces create`. */
export async function createNamespace(context: Context, name: string): Promise<ExitCode> {
  const { output, signal } = context;
  const created = await withReeve(atPlatform(context), ({ namespaces }) => namespaces.create(name, { signal }));
  await output.show(created, () => `${name}  ${created.result === 'created' ? 'created' : 'was there already'}`);
  return EXIT_CODES.ok;
}

/** `reeve namespaces limit`. */
export async function limitNamespace(context: Context, name: string, raw: RawLimitNamespace): Promise<ExitCode> {
  const { output, signal } = context;
  const { tasks, bytes, workers } = raw;
  if (tasks === undefined && bytes === undefined && workers === undefined) {
    throw usageError('there is no bound to set', 'Say --tasks, --bytes or --workers.');
  }
  const change = { tasks, bytes, workers };
  const report = await withReeve(atPlatform(context), ({ namespaces }) => namespaces.limit(name, change, { signal }));
  await output.show(report, () => `${name}  ${boundsText(report)}`);
  return EXIT_CODES.ok;
}

/** `reeve namespaces delete`. */
export async function deleteNamespace(context: Context, name: string, raw: RawDeleteNamespace): Promise<ExitCode> {
  const { output, signal } = context;
  return withReeve(atPlatform(context), async ({ namespaces }) => {
    // Nobody is asked about one that is not there.
    await namespaces.get(name, { signal });
    const confirm = raw.confirm ?? (await askName(context, name));
    if (confirm !== name) {
      throw usageError(`"${confirm}" is not "${name}": nothing was deleted`, `Say --confirm ${name}, or type ${name}.`);
    }
    await namespaces.delete(name, { confirm, signal });
    await output.show({ name, result: 'deleted' }, () => `${name}  deleted`);
    return EXIT_CODES.ok;
  });
}

/** Whoever mixes up two names notices it while typing the right one. */
async function askName({ output, signal }: Context, name: string): Promise<string> {
  if (process.stdin.isTTY !== true || output.format === 'json') {
    throw usageError('deleting a namespace takes its name twice', `Say it again: --confirm ${name}.`);
  }
  return askPerson(`This deletes "${name}" with all that it holds. Type its name to go on: `, signal);
}
