import type { Logger } from '@reeve/base';
import { type AdminConfig, type CoordinatorConfig, type CoordinatorReport, STATISTICS_ONLY } from '@reeve/server';
import { commands, isPrivate, runCommand } from './commands.ts';
import { answerHealth, findHealthProblem, HEALTH_PATH } from './health.ts';
import { type HttpAnswer, type HttpRequest, type HttpService, plain, serveHttp } from './http-service.ts';
import { jsonText } from './json-text.ts';

type AdminOptions = AdminConfig & Pick<CoordinatorConfig, 'allowAnonymous'>;

/**
 * Serves ZooKeeper's admin commands. `GET /commands` lists them, and `GET /commands/<name>` returns JSON.
 *
 * @param report returns the coordinator's current state
 * @throws ListenError if the server cannot listen
 */
export function serveAdmin(
  config: AdminOptions,
  report: () => CoordinatorReport,
  logger: Logger,
): Promise<HttpService> {
  const { host, port, idleMs } = config;
  const settings = { host: 'admin.serverAddress, --host', port: 'admin.serverPort, --admin-port' };
  return serveHttp({ host, port, idleMs, settings }, (request) => answer(request, config, report), logger);
}

async function answer(
  request: HttpRequest,
  config: AdminOptions,
  report: () => CoordinatorReport,
): Promise<HttpAnswer> {
  const { commandUrl: root, allowAnonymous } = config;
  const { path, parameters } = request;
  if (path === HEALTH_PATH) return answerHealth(request, findHealthProblem(report()));
  if (path === root || path === `${root}/`)
    return { status: 200, contentType: 'text/html; charset=utf-8', body: list(root) };
  if (!path.startsWith(`${root}/`)) return plain(404, `Not found. Admin commands are at ${root}\n`);
  const name = path.slice(root.length + 1);
  if (!allowAnonymous && isPrivate(name)) return plain(403, `${name} is not executed: ${STATISTICS_ONLY}.\n`);
  const fields = await runCommand(name, report(), parameters);
  return { status: 200, contentType: 'application/json', body: jsonText(fields) };
}

function list(root: string): string {
  return commands.map(({ name }) => `<a href="${root}/${name}">${name}</a>\n<br/>\n`).join('');
}
