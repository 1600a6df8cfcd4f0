import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer, request, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { atTestEnd, temporaryDirectory } from '@reeve/testkit';

const here = fileURLToPath(new URL('.', import.meta.url));
const clients = fileURLToPath(new URL('../../../clients', import.meta.url));

/** A language that has a worker client. */
export interface Language {
  readonly name: string;
  /** The error of a task whose value is nested too deeply, if the client leaves that check to others. */
  readonly deepValueError?: RegExp;
  /** Builds the test worker and returns its command. */
  prepare(): Promise<{ readonly argv: readonly string[]; readonly env?: Readonly<Record<string, string>> }>;
}

/** The worker of `reeve_tasks`. With `PROCESSES`, it has a child process for each slot. */
export function toPythonSdk(name: string, env: Readonly<Record<string, string>> = {}): Language {
  return {
    name,
    deepValueError: /^(result_invalid|state_invalid|stream_invalid|handler_failed): .*nested/,
    prepare: async () => ({
      argv: ['python3', join(here, 'sdk_handlers.py')],
      env: { PYTHONPATH: join(clients, 'python/src'), PYTHONDONTWRITEBYTECODE: '1', ...env },
    }),
  };
}

/** Every language implements the same handlers. */
export const languages: readonly Language[] = [
  toPythonSdk('reeve_tasks'),
  { name: 'Go', prepare: async () => ({ argv: [await buildGo(join(here, 'main.go'))] }) },
];

/** Runs `go vet` and builds a program with the Go client vendored beside it, as users do. */
async function buildGo(main: string): Promise<string> {
  const module = temporaryDirectory();
  mkdirSync(join(module, 'reeve'));
  cpSync(join(here, '../../../dist/clients/worker.go'), join(module, 'reeve/worker.go'));
  cpSync(main, join(module, 'main.go'));
  writeFileSync(join(module, 'go.mod'), 'module example.org/abroad\n\ngo 1.19\n');
  const env = { ...process.env, CGO_ENABLED: '0', GOFLAGS: '-mod=mod', GOTOOLCHAIN: 'local', GOPROXY: 'off' };
  const go = (...words: readonly string[]) => promisify(execFile)('go', words, { cwd: module, env });
  await go('vet', './...');
  await go('build', '-o', 'abroad', '.');
  return join(module, 'abroad');
}

/** Starts a proxy for a console that drops every nth response. Returns its port and reports request sizes. */
export async function forgetAnswers(
  port: number,
  every: number,
  onRequest: (bytes: number) => void = () => undefined,
): Promise<number> {
  let answers = 0;
  const server = createServer((asked, reply) => {
    const { method, url, headers } = asked;
    const own = { ...headers, host: `127.0.0.1:${port}` };
    const passed = request({ host: '127.0.0.1', port, method, path: url, headers: own }, (answer) => {
      answers += 1;
      if (answers % every === 0) {
        answer.resume();
        reply.destroy();
        return;
      }
      reply.writeHead(answer.statusCode ?? 500, answer.headers);
      answer.pipe(reply);
    });
    passed.on('error', () => reply.destroy());
    reply.on('close', () => passed.destroy());
    onRequest(Number(headers['content-length'] ?? 0));
    asked.pipe(passed);
  });
  return listenUntilTestEnd(server);
}

/** Starts a proxy whose console is down: it answers every request with this status and a web page. Returns its port. */
export async function startBrokenProxy(status: number): Promise<number> {
  const server = createServer((incoming, reply) => {
    incoming.resume();
    reply.writeHead(status, { 'content-type': 'text/html' }).end('<h1>Maintenance</h1>');
  });
  return listenUntilTestEnd(server);
}

/** Starts a proxy that takes turns between consoles, and refuses larger requests in the given way. Returns its port. */
export async function startLimitingProxy(
  consoles: readonly { readonly port: number }[],
  { bytesMax, refusal }: { readonly bytesMax: number; readonly refusal: '413' | 'reset' | 'silence' },
): Promise<number> {
  let requests = 0;
  const server = createServer((incoming, reply) => {
    const { method, url: path, headers } = incoming;
    if (Number(headers['content-length']) > bytesMax) {
      if (refusal === 'reset') incoming.socket.resetAndDestroy();
      else if (refusal === '413') reply.writeHead(413, { 'content-type': 'text/html' }).end('<h1>Too large</h1>');
      return;
    }
    requests += 1;
    const { port } = consoles[requests % consoles.length] as { readonly port: number };
    const passed = request({ host: '127.0.0.1', port, method, path, headers }, (answer) =>
      answer.pipe(reply.writeHead(answer.statusCode ?? 500, answer.headers)),
    );
    passed.on('error', () => reply.destroy());
    reply.on('close', () => passed.destroy());
    incoming.pipe(passed);
  });
  return listenUntilTestEnd(server);
}

async function listenUntilTestEnd(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  atTestEnd(() => {
    server.closeAllConnections();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}
