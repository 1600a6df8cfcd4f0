import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { AccessStore, ROLES } from '@reeve/access';
import { type Client, connect as openSession } from '@reeve/client';
import { connect, type Reeve } from '@reeve/sdk';
import { atTestEnd, eventually, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { Member, reeve } from '../fleet.ts';

/** An identity without a role. */
export const STRANGER = 'stranger';
/** Operators come last, because they may delete what the others tried to change. */
export const EVERYBODY: readonly string[] = [STRANGER, ...ROLES.toReversed()];

const handlers = ['family', 'durable', 'pinned', 'sensitive'].map((name) =>
  fileURLToPath(new URL(`../fixtures/${name}-handlers.mjs`, import.meta.url)),
);

/** A cluster in which each role has one identity. */
export interface Stage {
  readonly address: string;
  /** A client with the operator role. */
  readonly client: Client;
  /** One session per role. The stranger's was opened before roles were enforced. */
  readonly sessions: ReadonlyMap<string, Reeve>;
  /** The id of a finished task. */
  readonly done: string;
}

/** Returns the `--auth` value for a role's identity. */
export function authOf(role: string): string {
  return `digest:${role}:${role}-secret-of-twenty-characters`;
}

export function identityOf(role: string): string {
  return `digest:${role}:${createHash('sha1').update(`${role}:${role}-secret-of-twenty-characters`).digest('base64')}`;
}

export function authInfo(role: string) {
  return [{ scheme: 'digest', auth: Buffer.from(`${role}:${role}-secret-of-twenty-characters`) }];
}

/** Enforces roles on the coordinator, and starts a master, a worker and an agent that each have only their own role. */
export async function startStage(address: string): Promise<Stage> {
  const client = await openSession({ servers: address, auth: authInfo('operator') });
  atTestEnd(() => client.close());
  await beginWithOperator(address);
  const stranger = await sessionOf(address, STRANGER);
  const store = new AccessStore(client, '/reeve');
  for (const role of ROLES) await store.grant(role, [identityOf(role)]);
  await store.apply();
  for (const role of ['master', 'worker'] as const) {
    const runs = role === 'worker' ? ['--commands', '--release', 'first', '--handlers', ...handlers] : [];
    const member = new Member(role, `a-${role}`, ['--connect', address, '--auth', authOf(role), ...runs]);
    member.start();
    atTestEnd(() => member.stop());
    await member.ready();
  }
  const place = ['--host', 'somewhere', '--data-dir', temporaryDirectory(), '--listen', '127.0.0.1'];
  const agent = reeve('agent', ...place, '--connect', address, '--auth', authOf('worker'));
  await startProcess(agent, { ready: /agent_registered/ });
  const sessions = new Map([[STRANGER, stranger]]);
  for (const role of ROLES) sessions.set(role, await sessionOf(address, role));
  const task = await (sessions.get('submitter') as Reeve).submitCommand(['true']);
  await task.result();
  const pinned = await (sessions.get('submitter') as Reeve).submit('pinned');
  await eventually(async () => (await pinned.describe()).reason?.code === 'awaiting_signal', {
    what: 'a pinned task suspends',
  });
  return { address, client, sessions, done: task.taskId };
}

/** Sets up the operator before any master has run. */
async function beginWithOperator(address: string): Promise<void> {
  const env = { REEVE_CONNECT: address, REEVE_AUTH: authOf('operator') };
  const granted = new TestProcess(reeve('access', 'grant', 'operator', identityOf('operator')), { env });
  const { code } = await granted.exited;
  if (code !== 0) throw new Error(`nobody could be made an operator: ${granted.stderr}`);
  const first = new Member('master', 'first', ['--connect', address]);
  first.start();
  await first.ready();
  await first.stop();
}

async function sessionOf(address: string, role: string): Promise<Reeve> {
  const session = await connect({ connect: address, auth: authInfo(role) });
  atTestEnd(() => session.close());
  return session;
}
