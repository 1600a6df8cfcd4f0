import { request as requestPlain } from 'node:http';
import { request as requestSecurely } from 'node:https';
import { text } from 'node:stream/consumers';
import { formatDuration, messageOf } from '@reeve/base';
import { sleep, timeoutSignal } from '@reeve/base/timers';
import { CliError } from '@reeve/command/cli-error';
import { interruptible } from '@reeve/command/processes/interruptible';
import { z } from 'zod';
import type { Deployment } from './deployment.ts';
import type { WantedHost } from './host-plan.ts';
import { READ_LOG, READ_SERVICE } from './host-scripts.ts';

const POLL_MS = 500;
const REQUEST_MS_MAX = 5_000;
/**
 * How long a host must stay healthy. It exceeds the unit's restart delay, because a service in a crash loop is briefly
 * healthy.
 */
const STEADY_MS = 4_000;
/** How often to ask systemd whether it has given up. */
const SERVICE_POLL_MS = 5_000;

const Report = z.object({
  components: z.record(
    z.string(),
    z.object({ status: z.string(), restarts: z.number(), reason: z.string().nullish() }),
  ),
});

/** `restarts` counts those of all components, so that a crash between two polls is noticed. */
export type Health = { readonly problem: string } | { readonly problem?: undefined; readonly restarts: number };

/** Asks the host's `/healthz`, and its coordinator. */
export async function checkHealth(deployment: Deployment, { address, healthUrl }: WantedHost): Promise<Health> {
  const health = await requestHealth(healthUrl, deployment.files.get('ca.pem') ?? '').catch((error: unknown) => ({
    problem: `${healthUrl} does not answer (${messageOf(error)})`,
  }));
  if (health.problem !== undefined) return health;
  const [member] = (await deployment.queryEnsemble([address])).members;
  return member?.state === 'serving' ? health : { problem: `coordinator ${member?.address} ${member?.problem}` };
}

/**
 * Waits until the host has been healthy for a few seconds.
 *
 * @param findProblem a further condition
 * @throws CliError `command_failed`, with the end of the host's log
 */
export async function awaitHealth(
  deployment: Deployment,
  host: WantedHost,
  findProblem?: () => Promise<string | undefined>,
): Promise<void> {
  const { wait } = deployment.options;
  const startedAt = performance.now();
  let steady: { readonly since: number; readonly restarts: number } | undefined;
  let askServiceAt = startedAt + SERVICE_POLL_MS;
  for (;;) {
    const health = await checkHealth(deployment, host);
    const problem = health.problem ?? (await findProblem?.());
    const now = performance.now();
    const hasCrashed = 'restarts' in health && steady !== undefined && steady.restarts !== health.restarts;
    if (problem !== undefined || hasCrashed) steady = undefined;
    else if ('restarts' in health) steady ??= { since: now, restarts: health.restarts };
    if (steady !== undefined && now - steady.since >= STEADY_MS) return;
    if (steady === undefined && now - startedAt > wait) {
      const reason = problem ?? 'a component keeps restarting';
      throw await unhealthy(deployment, host, `is not healthy after ${formatDuration(wait)}: ${reason}`);
    }
    if (steady === undefined && now > askServiceAt) {
      askServiceAt = now + SERVICE_POLL_MS;
      const state = (await deployment.run(host, READ_SERVICE)).trim();
      if (state === 'failed' || state === 'inactive')
        throw await unhealthy(deployment, host, 'has a service that has stopped');
    }
    await interruptible(sleep(POLL_MS), deployment.operator.stop);
  }
}

async function unhealthy(deployment: Deployment, host: WantedHost, problem: string): Promise<CliError> {
  const log = await deployment.run(host, READ_LOG).catch(messageOf);
  const advice = 'No further host was restarted. Fix the cause, and run the command again.';
  const facts = { code: 'command_failed', advice } as const;
  return new CliError(facts, `${host.address} ${problem}\n${log.trimEnd().replaceAll(/^/gm, '  ')}`);
}

function requestHealth(url: string, ca: string): Promise<Health> {
  const request = url.startsWith('https:') ? requestSecurely : requestPlain;
  return new Promise((resolve, reject) => {
    request(url, { ca, agent: false, signal: timeoutSignal(REQUEST_MS_MAX) }, (response) =>
      resolve(text(response).then((body) => toHealth(response.statusCode, body))),
    )
      .on('error', reject)
      .end();
  });
}

function toHealth(statusCode: number | undefined, body: string): Health {
  const components = Object.entries(Report.parse(JSON.parse(body)).components);
  if (statusCode === 200) return { restarts: components.reduce((sum, [, { restarts }]) => sum + restarts, 0) };
  const failing = components.filter(([, { status }]) => status !== 'ok');
  return { problem: failing.map(([name, { status, reason }]) => `${name}: ${reason ?? status}`).join('; ') };
}
