import { formatDuration } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';
import { type Context, withClient, withReeve } from '@reeve/command/context';
import { localIdentity } from '@reeve/command/input/local-identity';
import { ago } from '@reeve/command/output/format';
import type { Column } from '@reeve/command/output/table';
import { renderTable, showTable } from '@reeve/command/output/table';
import type { Right, Token, TokenStore } from '@reeve/console/tokens';
import type { AuditEntry } from '@reeve/tasks/audit';
import { readPerson } from '../../input/read-person.ts';

/** Parsed options of `reeve token create`. */
export interface RawToken {
  readonly may: readonly Right[];
  readonly queue?: readonly string[];
  readonly expires?: number;
}

export async function createToken(context: Context, name: string, raw: RawToken): Promise<void> {
  const { findKeyFault, newKey, TokenStore, toSummary } = await import('@reeve/console/tokens');
  const { may, queue: queues, expires } = raw;
  const fault = findKeyFault({ name, may, queues });
  if (fault !== undefined) throw usageError(fault);
  const key = newKey();
  const expiresAt = expires === undefined ? {} : { expiresAt: Date.now() + expires };
  const wanted = { name, key, may, ...(queues && { queues }), ...expiresAt, createdBy: localIdentity() };
  const token = await withClient(context, async (client) =>
    new TokenStore(client, context.settings.root).create({ ...wanted, owner: await readPerson(client) }),
  );
  await context.output.show({ ...toSummary(token), key }, () => key);
  context.output.note('Store this API key now. It cannot be shown again.');
}

export async function listTokens(context: Context): Promise<void> {
  const { output } = context;
  const { toSummary } = await import('@reeve/console/tokens');
  const tokens = await withTokens(context, (store) => store.list());
  if (output.format === 'json') for (const token of tokens) await output.json(toSummary(token));
  else if (tokens.length > 0) await output.line(renderTable(COLUMNS, tokens, output));
  else output.note('No API keys. Links from "reeve up" and "reeve console" use their own keys, which are not listed.');
}

export async function revokeToken(context: Context, name: string): Promise<void> {
  await withTokens(context, (store) => store.revoke(name));
  await context.output.show({ name, done: 'revoked' }, () => `${name}  revoked`);
}

export async function handOverToken(context: Context, name: string, owner: string): Promise<void> {
  await withTokens(context, (store) => store.handOver(name, [owner]));
  await context.output.show({ name, owner }, () => `${name}  handed over to ${owner}`);
}

export async function showAudit(context: Context): Promise<void> {
  const { output, signal } = context;
  const [{ LATEST_CHANGES, readAudit }, { getSession }] = await Promise.all([
    import('@reeve/operations/audit'),
    import('@reeve/sdk/following'),
  ]);
  const { entries, incomplete } = await withReeve(context, (reeve) =>
    readAudit(getSession(reeve), LATEST_CHANGES, { signal }),
  );
  if (incomplete !== undefined) output.note(`Warning: ${incomplete.message}`);
  await showTable(output, AUDIT_COLUMNS, entries);
  if (entries.length === 0) output.note('The audit log is empty.');
}

const AUDIT_COLUMNS: readonly Column<AuditEntry>[] = [
  { head: 'WHEN', text: ({ lastAt }) => `${ago(lastAt, Date.now())} ago` },
  { head: 'BY', text: ({ by, unverified }) => (unverified ? `${by} (unverified)` : by) },
  { head: 'CALL', text: ({ call, times }) => (times === 1 ? call : `${call} (${times} times)`) },
  { head: 'DETAILS', text: ({ about }) => JSON.stringify(about) },
  { head: 'OBJECT', text: ({ object = '' }) => object },
];

const COLUMNS: readonly Column<Token>[] = [
  { head: 'NAME', text: ({ name }) => name },
  { head: 'PERMISSIONS', text: ({ may }) => may.join(', ') },
  { head: 'QUEUES', text: ({ queues }) => queues?.join(', ') ?? 'all' },
  { head: 'EXPIRES', text: expiryText },
  {
    head: 'LAST USED',
    text: ({ usedAt }) => (usedAt === undefined ? 'never' : `${ago(usedAt, Date.now())} ago`),
  },
  { head: 'OWNER', text: ({ owner }) => owner?.[0] ?? '' },
  { head: 'CREATED BY', text: ({ createdBy = '' }) => createdBy },
];

function expiryText({ expiresAt }: Token): string {
  if (expiresAt === undefined) return 'never';
  const leftMs = expiresAt - Date.now();
  return leftMs > 0 ? `in ${formatDuration(leftMs)}` : 'expired';
}

async function withTokens<T>(context: Context, work: (store: TokenStore) => Promise<T>): Promise<T> {
  const { TokenStore } = await import('@reeve/console/tokens');
  return withClient(context, (client) => work(new TokenStore(client, context.settings.root)));
}
