import type { NotifyStore, NotifyTarget } from '@reeve/console/notify';
import { isNotifyUrl } from '@reeve/sdk/following';
import { quote, usageError } from '../../cli-error.ts';
import { type Context, withClient } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { localIdentity } from '../../input/local-identity.ts';
import { ago } from '../../output/format.ts';
import { renderTable } from '../../output/table.ts';

/** Parsed options of `reeve notify secret`. */
export interface RawSecret {
  readonly new?: true;
}

export async function addTarget(context: Context, name: string, url: string): Promise<ExitCode> {
  const { isTargetName, TARGET_NAME_RULE } = await import('@reeve/console/notify');
  if (!isTargetName(name)) throw usageError(`Invalid webhook name ${quote(name)}`, `Use ${TARGET_NAME_RULE}.`);
  if (!isNotifyUrl(url))
    throw usageError(`Invalid webhook URL ${quote(url)}`, 'Example: https://hooks.example.com/ops.');
  const target: NotifyTarget = { name, url, when: 'problems', createdAt: Date.now(), createdBy: localIdentity() };
  await withStore(context, (store) => store.put(target));
  await context.output.show(target, () => `${name}  added`);
  context.output.note('Webhooks are delivered by a running console. Run "reeve notify secret" for the signing secret.');
  return EXIT_CODES.ok;
}

export async function listTargets(context: Context): Promise<ExitCode> {
  const { output } = context;
  const targets = await withStore(context, (store) => store.targets());
  if (output.format === 'json') for (const target of targets) await output.json(target);
  else if (targets.length > 0) await output.line(renderTable(COLUMNS, targets, output));
  else output.note('No alert webhooks. Add one with "reeve notify add NAME URL".');
  return EXIT_CODES.ok;
}

export async function removeTarget(context: Context, name: string): Promise<ExitCode> {
  if (!(await withStore(context, (store) => store.remove(name)))) {
    context.output.note(`Webhook ${quote(name)} not found.`);
    return EXIT_CODES.failed;
  }
  await context.output.show({ name, done: 'removed' }, () => `${name}  removed`);
  return EXIT_CODES.ok;
}

export async function showSecret(context: Context, raw: RawSecret): Promise<ExitCode> {
  const { secret } = await withStore(context, (store) => (raw.new === true ? store.renewSecret() : store.secrets()));
  await context.output.show({ secret }, () => secret);
  return EXIT_CODES.ok;
}

const COLUMNS = [
  { head: 'NAME', text: ({ name }: NotifyTarget) => name },
  { head: 'WHEN', text: ({ when }: NotifyTarget) => when },
  { head: 'URL', text: ({ url }: NotifyTarget) => url },
  { head: 'ADDED', text: ({ createdAt }: NotifyTarget) => `${ago(createdAt, Date.now())} ago` },
  { head: 'BY', text: ({ createdBy = '' }: NotifyTarget) => createdBy },
];

async function withStore<T>(context: Context, work: (store: NotifyStore) => Promise<T>): Promise<T> {
  const { NotifyStore } = await import('@reeve/console/notify');
  return withClient(context, (client) => work(new NotifyStore(client, context.settings.root)));
}
