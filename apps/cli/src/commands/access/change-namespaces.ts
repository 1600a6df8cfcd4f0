import { quote, usageError } from '@reeve/command/cli-error';
import { type Context, withoutNamespace, withReeve } from '@reeve/command/context';
import { prompt } from '../../input/prompt.ts';
import { formatLimits } from './show-namespaces.ts';

export interface RawDeleteNamespace {
  readonly confirm?: string;
}

export interface RawLimitNamespace {
  readonly tasks?: number | 'none';
  readonly bytes?: number | 'none';
  readonly workers?: number | 'none';
}

export async function createNamespace(context: Context, name: string): Promise<void> {
  const { output, signal } = context;
  const created = await withReeve(withoutNamespace(context), ({ namespaces }) => namespaces.create(name, { signal }));
  await output.show(created, () => `${name}  ${created.result === 'created' ? 'created' : 'already exists'}`);
}

export async function limitNamespace(context: Context, name: string, raw: RawLimitNamespace): Promise<void> {
  const { output, signal } = context;
  const [tasks, bytes, workers] = [raw.tasks, raw.bytes, raw.workers].map((limit) => (limit === 'none' ? null : limit));
  if (tasks === undefined && bytes === undefined && workers === undefined) {
    throw usageError('No limit was specified', 'Pass --tasks, --bytes or --workers.');
  }
  const change = { tasks, bytes, workers };
  const report = await withReeve(withoutNamespace(context), ({ namespaces }) =>
    namespaces.limit(name, change, { signal }),
  );
  await output.show(report, () => `${name}  ${formatLimits(report)}`);
}

export async function deleteNamespace(context: Context, name: string, raw: RawDeleteNamespace): Promise<void> {
  const { output, signal } = context;
  return withReeve(withoutNamespace(context), async ({ namespaces }) => {
    // Fail before prompting if the namespace does not exist.
    await namespaces.get(name, { signal });
    const confirm = raw.confirm ?? (await promptForName(context, name));
    if (confirm !== name) {
      throw usageError(
        `Confirmation ${quote(confirm)} does not match "${name}"; nothing was deleted`,
        `Pass --confirm ${name}, or type ${name} at the prompt.`,
      );
    }
    await namespaces.delete(name, { confirm, signal });
    await output.show({ name, result: 'deleted' }, () => `${name}  deleted`);
  });
}

/** Typing the name again guards against deleting the wrong namespace. */
async function promptForName({ output, signal }: Context, name: string): Promise<string> {
  if (process.stdin.isTTY !== true || output.format === 'json') {
    throw usageError('Deleting a namespace requires confirmation', `Pass --confirm ${name}.`);
  }
  return prompt(`This deletes namespace "${name}" and all its data. Type its name to confirm: `, signal);
}
