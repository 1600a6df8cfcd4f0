import { formatDuration } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';
import { type Context, withClient, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { localIdentity } from '@reeve/command/input/local-identity';
import { ago } from '@reeve/command/output/format';
import { renderTable } from '@reeve/command/output/table';
import type { Right, Token, TokenStore } from '@reeve/console/tokens';
import type { AuditEntry } from '@reeve/tasks/audit';
import { readPerson } from '../../input/read-person.ts';

/** Parsed options of `reeve token create`. */
export interface RawToken {
  readonly may: readonly Right[];
  readonly queue?: readonly string[];
  readonly expires?: number;
}

export async function createToken(context: Context, name: string, raw: RawToken): Promise<ExitCode> {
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
  return EXIT_CODES.ok;
}

export async function listTokens(context: Context): Promise<ExitCode> {
  const { output } = context;
  const { toSummary } = await import('@reeve/console/tokens');
  const tokens = await withTokens(context, (store) => store.list());
  if (output.format === 'json') for (const token of tokens) await output.json(toSummary(token));
  else if (tokens.length > 0) await output.line(renderTable(COLUMNS, tokens, output));
  else output.note('No API keys. Links from "reeve up" and "reeve console" use their own keys, which are not listed.');
  return EXIT_CODES.ok;
}

export async function revokeToken(context: Context, name: string): Promise<ExitCode> {
  await withTokens(context, (store) => store.revoke(name));
  await context.output.show({ name, done: 'revoked' }, () => `${name}  revoked`);
  return EXIT_CODES.ok;
}

export async function handOverToken(context: Context, name: string, owner: string): Promise<ExitCode> {
  await withTokens(context, (store) => store.handOver(name, [owner]));
  await context.output.show({ name, owner }, () => `${name}  handed over to ${owner}`);
  return EXIT_CODES.ok;
}

export async function showAudit(context: Context): Promise<ExitCode> {
  const { output, signal } = context;
  const [{ LATEST_CHANGES, readAudit }, { getSession }] = await Promise.all([
    import('@reeve/operations/audit'),
    import('@reeve/sdk/following'),
  ]);
  const { entries, incomplete } = await withReeve(context, (reeve) =>
    readAudit(getSession(reeve), LATEST_CHANGES, { signal }),
  );
  if (incomplete !== undefined) output.note(`Warning: ${incomplete.message}`);
  if (output.format === 'json') for (const entry of entries) await output.json(entry);
  else if (entries.length > 0) await output.line(renderTable(AUDIT_COLUMNS, entries, output));
  else output.note('The audit log is empty.');
  return EXIT_CODES.ok;
}

const AUDIT_COLUMNS = [
  { head: 'WHEN', text: ({ lastAt }: AuditEntry) => `${ago(lastAt, Date.now())} ago` },
  { head: 'BY', text: ({ by, unverified }: AuditEntry) => (unverified ? `${by} (unverified)` : by) },
  { head: 'CALL', text: ({ call, times }: AuditEntry) => (times === 1 ? call : `${call} (${times} times)`) },
  { head: 'DETAILS', text: ({ about }: AuditEntry) => JSON.stringify(about) },
  { head: 'OBJECT', text: ({ object = '' }: AuditEntry) => object },
];

const COLUMNS = [
  { head: 'NAME', text: ({ name }: Token) => name },
  { head: 'PERMISSIONS', text: ({ may }: Token) => may.join(', ') },
  { head: 'QUEUES', text: ({ queues }: Token) => queues?.join(', ') ?? 'all' },
  { head: 'EXPIRES', text: expiryText },
  {
    head: 'LAST USED',
    text: ({ usedAt }: Token) => (usedAt === undefined ? 'never' : `${ago(usedAt, Date.now())} ago`),
  },
  { head: 'OWNER', text: ({ owner }: Token) => owner?.[0] ?? '' },
  { head: 'CREATED BY', text: ({ createdBy = '' }: Token) => createdBy },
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
