import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import type { Reeve } from '@reeve/sdk';
import { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
import { keepSession, type ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { Layout } from '@reeve/tasks';
import { Audit } from '../src/audit/audit.ts';
import { TokenAuthenticator } from '../src/auth/tokens/token-authenticator.ts';
import { type Token, TokenStore } from '../src/auth/tokens/token-store.ts';

const hang = () => new Promise<never>(() => {});
const client = { state: 'connected', exists: hang } as unknown as Coordination;
const connection = new ReconnectingClient({ client, open: hang, connect: 'db1:2181', timeoutMs: 30_000 });
const reeve = {} as Reeve;
keepSession(reeve, { connection, layout: new Layout() } as ReeveSession);

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

test('TokenAuthenticator learns of a revocation although every read takes five seconds', async () => {
  let stored = [{ name: 'deploy' } as Token];
  jest.spyOn(TokenStore.prototype, 'list').mockImplementation(() => sleep(5_000).then(() => stored));
  const tokens = new TokenAuthenticator(reeve, silent);
  const list = async () => (await Promise.all([tokens.list(), jest.advanceTimersByTimeAsync(20_000)]))[0];
  expect(await list()).toEqual(stored);
  stored = [];
  await list();
  expect(await list()).toEqual([]);
});

test('Audit.stop() logs the number of entries that it drops', async () => {
  const warn = jest.fn();
  const audit = new Audit(reeve, { ...silent, warn });
  void audit.note({ caller: { name: 'ada' }, action: 'key.create', call: 'POST /tokens' });
  await Promise.all([audit.stop(), jest.advanceTimersByTimeAsync(5_000)]);
  expect(warn).toHaveBeenCalledWith({ event: 'console_audit_dropped', entries: 1 }, expect.any(String));
});
