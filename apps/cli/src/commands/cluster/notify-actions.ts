import { quote, usageError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { localIdentity } from '@reeve/command/input/local-identity';
import { ago } from '@reeve/command/output/format';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
import type { NotifyStore, NotifyTarget } from '@reeve/console/notify';
import { isNotifyUrl, listWebhookSecrets, WebhookKeyStore } from '@reeve/sdk/following';

/** Parsed options of `reeve notify secret`. */
export interface RawSecret {
  readonly new?: true;
}

export async function addTarget(context: Context, name: string, url: string): Promise<void> {
  const { isTargetName, TARGET_NAME_RULE } = await import('@reeve/console/notify');
  if (!isTargetName(name)) throw usageError(`Invalid webhook name ${quote(name)}`, `Use ${TARGET_NAME_RULE}.`);
  requireUrl(url);
  const target: NotifyTarget = { name, url, when: 'problems', createdAt: Date.now(), createdBy: localIdentity() };
  await withStore(context, (store) => store.put(target));
  await context.output.show(target, () => `${name}  added`);
  context.output.note(
    'Webhooks are delivered by a running console. "reeve notify secret URL" prints the signing secret.',
  );
}

export async function listTargets(context: Context): Promise<void> {
  const { output } = context;
  const targets = await withStore(context, (store) => store.targets());
  await showTable(output, COLUMNS, targets);
  if (targets.length === 0) output.note('No alert webhooks. Add one with "reeve notify add NAME URL".');
}

export async function removeTarget(context: Context, name: string): Promise<ExitCode> {
  if (!(await withStore(context, (store) => store.remove(name)))) {
    context.output.note(`Webhook ${quote(name)} not found.`);
    return EXIT_CODES.failed;
  }
  await context.output.show({ name, done: 'removed' }, () => `${name}  removed`);
  return EXIT_CODES.ok;
}

export async function showSecret(context: Context, url: string | undefined, raw: RawSecret): Promise<void> {
  const { output, settings, signal } = context;
  if (url !== undefined) requireUrl(url);
  else if (raw.new !== true)
    throw usageError('Each endpoint has its own secret', 'Name it: reeve notify secret https://example.com/hook');
  const keys = await withClient(context, (client) => {
    const store = new WebhookKeyStore(client, settings.root);
    return raw.new === true ? store.rotate(url, { signal }) : store.read({ signal });
  });
  if (url === undefined) await output.show({ done: 'rotated' }, () => 'Rotated the secrets of all endpoints');
  else {
    const [secret] = listWebhookSecrets(keys, url, Date.now());
    await output.show({ secret }, () => secret);
  }
}

function requireUrl(url: string): void {
  if (!isNotifyUrl(url))
    throw usageError(`Invalid webhook URL ${quote(url)}`, 'Example: https://hooks.example.com/ops.');
}

const COLUMNS: readonly Column<NotifyTarget>[] = [
  { head: 'NAME', text: ({ name }) => name },
  { head: 'WHEN', text: ({ when }) => when },
  { head: 'URL', text: ({ url }) => url },
  { head: 'ADDED', text: ({ createdAt }) => `${ago(createdAt, Date.now())} ago` },
  { head: 'BY', text: ({ createdBy = '' }) => createdBy },
];

async function withStore<T>(context: Context, work: (store: NotifyStore) => Promise<T>): Promise<T> {
  const { NotifyStore } = await import('@reeve/console/notify');
  return withClient(context, (client) => work(new NotifyStore(client, context.settings.root)));
}
