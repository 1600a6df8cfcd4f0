import { spawn } from 'node:child_process';
import { connect } from 'node:net';
import { codeOf, messageOf, withoutPasswords } from '@reeve/base';
import { requirePosix, signalGroup } from '@reeve/base/platform';
import { probeFailed } from '../discovery-error.ts';
import type { Check } from './probe.ts';

/** Number of trailing stderr characters kept for the failure message. */
const OUTPUT_CHARACTERS_MAX = 4_096;
/** Success and redirect statuses count as healthy. */
const STATUS_MIN = 200;
const STATUS_MAX = 399;

/** A health check that passes if a GET of `url` returns a status from 200 to 399. */
export function httpCheck(url: string): Check {
  const shown = withoutPasswords(url);
  return async (signal) => {
    const response = await fetch(url, { signal, redirect: 'manual' }).catch((error) => {
      throw probeFailed(`GET ${shown}: ${describeError((error as Error).cause ?? error)}`, { cause: error });
    });
    // The body is not needed.
    await response.body?.cancel();
    const { status } = response;
    if (status < STATUS_MIN || status > STATUS_MAX) throw probeFailed(`GET ${shown}: status ${status}`);
  };
}

/** A health check that passes if the port accepts a TCP connection. */
export function tcpCheck({ host, port }: { readonly host: string; readonly port: number }): Check {
  return (signal) =>
    new Promise((resolve, reject) => {
      const socket = connect({ host, port, signal });
      socket.once('connect', () => {
        socket.destroy();
        resolve(undefined);
      });
      socket.once('error', (error) => {
        socket.destroy();
        reject(probeFailed(`${host}:${port}: ${describeError(error)}`, { cause: error }));
      });
    });
}

/** A health check that passes if the command exits with code 0. On timeout, its process group is killed. */
export function commandCheck(line: readonly string[]): Check {
  requirePosix('commandCheck()');
  const [file = '', ...rest] = line;
  return (signal) =>
    new Promise((resolve, reject) => {
      // Use a separate process group, so that the command's children can be killed too.
      const child = spawn(file, rest, { stdio: ['ignore', 'ignore', 'pipe'], detached: true });
      const kill = () => signalGroup(child.pid, 'SIGKILL');
      signal.addEventListener('abort', kill, { once: true });
      let stderrTail = '';
      child.stderr.setEncoding('utf8').on('data', (text: string) => {
        stderrTail = `${stderrTail}${text}`.slice(-OUTPUT_CHARACTERS_MAX);
      });
      child.once('error', (error) => reject(probeFailed(`${file}: ${describeError(error)}`, { cause: error })));
      child.once('exit', (code) => {
        signal.removeEventListener('abort', kill);
        if (code === 0) resolve(undefined);
        // Leftover children would hold stderr open and delay the `close` event.
        else kill();
      });
      child.once('close', (code, killedBy) => {
        const last = stderrTail.trim().split('\n').at(-1) ?? '';
        reject(probeFailed(`${file}: ${killedBy ?? `exit code ${code}`}${last === '' ? '' : `: ${last}`}`));
      });
    });
}

/** When several addresses fail, the `AggregateError` has a code but no message. */
function describeError(error: unknown): string {
  return withoutPasswords(messageOf(error)) || (codeOf(error) ?? 'connection failed');
}
