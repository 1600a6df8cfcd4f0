import { randomBytes } from 'node:crypto';
import { type IncomingHttpHeaders, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect } from '@jest/globals';
import { type ConsoleOptions, type RunningConsole, runConsole } from '@reeve/console';
import { RIGHTS, type Right } from '@reeve/console/rights';
import { atTestEnd } from '@reeve/testkit';
import { findViolations } from './console/openapi-check.ts';

interface Answered {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface Asking {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
}

/** A console for a test, with API keys. Its links carry API keys, so they work in any number of browsers. */
export interface TestConsole extends RunningConsole {
  readonly key: string;
  readonly readOnlyKey: string;
  /** The real, single-use links. */
  readonly onceLinks: readonly [operate: string, read: string];
  /** Sends a request without adding credentials, and checks the response against the OpenAPI document. */
  readonly send: (path: string, asking?: Asking) => Promise<Answered>;
  /** Calls the API with a full-access browser session. */
  readonly ask: <T = Record<string, unknown>>(path: string, body?: unknown, method?: string) => Promise<T>;
}

const silent = { debug() {}, info() {}, warn() {}, error() {} };

/** Starts an in-process console on a free port, until the test ends. */
export async function startConsole(connect: string, more: Partial<ConsoleOptions> = {}): Promise<TestConsole> {
  const secret = randomBytes(32);
  const place = { connect, root: '/reeve', namespace: 'default', host: '127.0.0.1', port: 0 };
  const running = await runConsole({ ...place, secret, logger: silent, ...more });
  atTestEnd(() => running.stop());
  const send = async (path: string, asking?: Asking) => {
    const answer = await sendTo(running.port, path, asking);
    expect(findViolations({ method: asking?.method ?? 'GET', path }, answer)).toEqual([]);
    return answer;
  };
  const cookie = await enter(send, running.link);
  const ask = async <T>(path: string, body?: unknown, method = body === undefined ? 'GET' : 'POST') => {
    const headers = {
      cookie,
      'sec-fetch-site': 'same-origin',
      ...(body !== undefined && { 'content-type': 'application/json' }),
    };
    const answer = await send(`/api/v1${path}`, {
      method,
      headers,
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
    return JSON.parse(answer.body) as T;
  };
  const keyFor = async (may: readonly Right[]) => {
    const name = `test-${randomBytes(4).toString('hex')}`;
    return (await ask<{ readonly key: string }>('/tokens', { name, may })).key;
  };
  const [key, readOnlyKey] = [await keyFor(RIGHTS), await keyFor(['read', 'payloads'])];
  const linkWith = (programKey: string) => `${new URL(running.link).origin}/#key=${programKey}`;
  const links = { link: linkWith(key), readOnlyLink: linkWith(readOnlyKey) };
  const onceLinks = [running.link, running.readOnlyLink] as const;
  return { ...running, ...links, onceLinks, key, readOnlyKey, send, ask };
}

/** Redeems a link as a browser does, and returns the session cookie. */
export async function enter(send: TestConsole['send'], link: string): Promise<string> {
  const body = JSON.stringify({ key: link.split('#key=')[1] });
  const headers = { 'content-type': 'application/json', 'sec-fetch-site': 'same-origin' };
  const answer = await send('/api/v1/session', { method: 'POST', headers, body });
  return answer.headers['set-cookie']?.[0]?.split(';')[0] ?? '';
}

/** Uses `node:http` because `fetch` cannot set the `Host` header. */
function sendTo(port: number, path: string, { method = 'GET', headers = {}, body }: Asking = {}): Promise<Answered> {
  // Node.js sets Content-Length automatically, except for DELETE.
  const length = body === undefined ? {} : { 'content-length': `${Buffer.byteLength(body)}` };
  return new Promise((resolve, reject) => {
    const asked = { host: '127.0.0.1', port, path, method, headers: { ...length, ...headers }, agent: false };
    const sent = request(asked, (response) => {
      const { statusCode = 0, headers: got } = response;
      text(response).then((all) => resolve({ status: statusCode, headers: got, body: all }), reject);
    });
    sent.on('error', reject);
    sent.end(body);
  });
}
