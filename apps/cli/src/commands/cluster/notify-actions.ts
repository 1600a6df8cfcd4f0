import type { NotifyStore, NotifyTarget } from '@reeve/console/notify';
import { isNotifyUrl } from '@reeve/sdk/following';
import { usageError } from '../../cli-error.ts';
import { type Context, withClient } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { ownName } from '../../input/local-identity.ts';
import { ago } from '../../output/format.ts';
import { renderTable } from '../../output/table.ts';

/** The options of `reeve notify secret`, as commander gives them. */
export interface RawSecret {
  readonly new?: true;
}

/** `reeve notify add`. */
export async function addTarget(context: Context, name: string, url: string): Promise<ExitCode> {
  const { isTargetName, TARGET_NAME_RULE } = await import('@reeve/console/notify');
  if (!isTargetName(name)) throw usageError(`"${name}" is no name for a receiver`, `Use ${TARGET_NAME_RULE}.`);
  if (!isNotifyUrl(url)) throw usageError(`"${url}" is no address that takes webhooks`, 'Say it like https://….');
  const target: NotifyTarget = { name, url, when: 'problems', createdAt: Date.now(), createdBy: ownName() };
  await withStore(context, (store) => store.put(target));
  await context.output.show(target, () => `${name}  is told of problems`);
  context.output.note('A console has to run, and "reeve notify secret" shows how receivers know it.');
  return EXIT_CODES.ok;
}

/** `reeve notify list`. */
export async function listTargets(context: Context): Promise<ExitCode> {
  const { output } = context;
  const targets = await withStore(context, (store) => store.targets());
  if (output.format === 'json') for (const target of targets) await output.json(target);
  else if (targets.length > 0) await output.line(renderTable(COLUMNS, targets, output));
  else output.note('nobody is told of problems; "reeve notify add NAME URL" changes that');
  return EXIT_CODES.ok;
}

/** `reeve notify remove`. */
export async function removeTarget(context: Context, name: string): Promise<ExitCode> {
  if (!(await withStore(context, (store) => store.remove(name)))) {
    context.output.note(`nobody called ${name} is told of problems`);
    return EXIT_CODES.failed;
  }
  await context.output.show({ name, done: 'removed' }, () => `${name}  removed`);
  return EXIT_CODES.ok;
}

/** `reeve notify secret`. */
export async function showSecret(context: Context, raw: RawSecret): Promise<ExitCode> {
  const { secret } = await withStore(context, (store) => (raw.new === true ? store.renewSecret() : store.secrets()));
  await context.output.show({ secret }, () => secret);
  return EXIT_CODES.ok;
}

const COLUMNS = [
  { head: 'NAME', text: ({ name }: NotifyTarget) => name },
  { head: 'WHEN', text: ({ when }: NotifyTarget) => when },
  { head: 'ADDRESS', text: ({ url }: NotifyTarget) => url },
  { head: 'ADDED', text: ({ createdAt }: NotifyTarget) => `${ago(createdAt, Date.now())} ago` },
  { head: 'BY', text: ({ createdBy = '' }: NotifyTarget) => createdBy },
];

async function withStore<T>(context: Context, work: (store: NotifyStore) => Promise<T>): Promise<T> {
  const { NotifyStore } = await import('@reeve/console/notify');
  return withClient(context, (client) => work(new NotifyStore(client, context.settings.root)));
}
