import { HttpError } from '@reeve/admin';
import type { Logger } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';
import type { WorkerSettings } from '@reeve/execution';
import { AttemptMetrics, BoundedLabels } from '@reeve/execution/metrics';
import { type ConnectOptions, connect, type TaskChange } from '@reeve/sdk';
import { resolveTarget } from '@reeve/sdk/connecting';
import { getSession } from '@reeve/sdk/following';
import { type OpenTasks, surveyOf, TaskIndex } from '@reeve/task-index';
import type { FastifyInstance } from 'fastify';
import { Registry } from 'prom-client';
import { Audit } from './audit/audit.ts';
import { type ConsoleState, readingOf, searchOf } from './following/console-state.ts';
import { KeptValue } from './following/kept-value.ts';
import { SharedReads } from './following/shared-reads.ts';
import { Looks } from './following/surroundings.ts';
import { TaskFollower } from './following/task-follower.ts';
import { createServer } from './http/api-server.ts';
import { Cookies } from './http/cookies.ts';
import { EVERYWHERE, Guard } from './http/guard.ts';
import { Live } from './http/live.ts';
import type { ProxyOptions } from './http/proxy-login.ts';
import { ConsoleLinks } from './links/console-links.ts';
import { linkTo } from './links/links.ts';
import { startNotifier } from './notify/notifier.ts';
import { lookClosely } from './overview/closer-look.ts';
import { overviewOf } from './overview/overview.ts';
import { TurnWorkers } from './remote-workers/turn-workers.ts';
import { TokenHolders } from './tokens/token-holders.ts';

/** How old an overview may be that somebody is shown, milliseconds. */
const OVERVIEW_MS_MAX = 250;
/** The same for what only tasks themselves say. */
const CLOSER_MS_MAX = 5_000;
/** While nobody looks, workers come and go: so often it is looked which release they run, milliseconds. */
const WORKERS_MS = 10_000;

/** What a console is started with. */
export interface ConsoleOptions
  extends Pick<ConnectOptions, 'connect' | 'root' | 'namespace' | 'auth' | 'tls' | 'connectTimeoutMs'> {
  readonly host: string;
  /** 0 takes any free one. */
  readonly port: number;
  /** What signs cookies: with the same secret, those of before and of other consoles hold. */
  readonly secret: Buffer;
  /** Where people find it, if not at `host` and `port`: a proxy before it, a published port. */
  readonly publicUrl?: URL | undefined;
  /** Hosts and networks that may be told of something though they are not of the public internet. */
  readonly notifyTo?: readonly string[] | undefined;
  /** Where pages may come from that use the API with a key of their own. */
  readonly allowOrigins?: readonly string[] | undefined;
  /** Who logs people in before they come here. */
  readonly proxy?: ProxyOptions | undefined;
  /** How many tasks it keeps in memory: beyond, the oldest that have ended are left out. */
  readonly tasksMax?: number | undefined;
  readonly logger: Logger;
}

/** A console that serves. */
export interface RunningConsole {
  readonly port: number;
  /** Lets in the first browser that opens it. */
  readonly link: string;
  /** The same for those who may only look. */
  readonly readOnlyLink: string;
  stop(): Promise<void>;
}

/**
 * Starts a console: pages, and the API, of all tasks below a root.
 *
 * @throws ReeveError `unreachable` when no coordinator answers
 * @throws HttpError when it cannot listen
 */
export async function runConsole(options: ConsoleOptions): Promise<RunningConsole> {
  const { host, port, secret, publicUrl, allowOrigins, proxy, notifyTo = [], tasksMax, logger, ...place } = options;
  const reeve = await connect({ ...place, logger });
  const index = new TaskIndex({ tasksMax });
  const looks = new Looks(reeve, place, index);
  const shared = new SharedReads();
  const onChange = (change: TaskChange) => {
    if (change.kind === 'armed') shared.clear();
    else shared.forget(change.taskId);
    // The one needs the other: changes are told when there is somebody to tell.
    live.tell(change);
  };
  const follower = new TaskFollower({ reeve, index, logger, onChange, onRewritten: (taskId) => shared.forget(taskId) });
  const tokens = new TokenHolders(reeve, logger);
  const audit = new Audit(reeve, logger);
  const { connect: servers } = resolveTarget(place);
  const { auth, tls } = place;
  const registry = new Registry();
  const { namespace = 'default' } = place;
  const overview = overviewFrom({ reeve, index, looks, follower }, namespace);
  const attempts = new AttemptMetrics(registry, { labels: new BoundedLabels(logger), namespace });
  const onAttempt: WorkerSettings['onAttempt'] = (attempt) => attempts.count(attempt);
  const turnWorkers = new TurnWorkers({ servers, auth, tls, layout: getSession(reeve).layout, onAttempt, logger });
  const state: ConsoleState = { reeve, index, follower, looks, shared, tokens, audit, turnWorkers, overview };
  const live = new Live(state, logger);
  const links = new ConsoleLinks(reeve, logger);
  const cookies = new Cookies(secret, publicUrl?.protocol === 'https:' ? 'tls' : 'plain');
  const guard = new Guard({ cookies, links, tokens, host, publicUrl, allowOrigins, proxy });
  const app = createServer({ state, guard, live, registry, logger });
  const following = follower.run();
  const noting = setInterval(() => looks.surroundings.latest(), WORKERS_MS);
  const notifier = startNotifier({ state, place, notifyTo, logger });
  const stop = async () => {
    clearInterval(noting);
    links.stop();
    live.stop();
    follower.stop();
    await turnWorkers.stop();
    await notifier.stop();
    await app.close();
    await audit.stop();
    await reeve.close();
    await following;
  };
  try {
    const chosen = await listen(app, { host, port });
    const { origin } = publicUrl ?? new URL(`http://${nameOf(host)}:${chosen}`);
    const { operate, read } = await links.make(Date.now());
    await links.announce(origin);
    return { port: chosen, link: linkTo(origin, operate), readOnlyLink: linkTo(origin, read), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Says the port. @throws HttpError */
async function listen(app: FastifyInstance, { host, port }: Pick<ConsoleOptions, 'host' | 'port'>): Promise<number> {
  try {
    await app.listen({ port, host: host === '*' ? '::' : host });
  } catch (error) {
    const settings = { host: '--host', port: '--port' };
    throw HttpError.ofListen(error, { host, port, idleMs: 0, settings });
  }
  const address = app.server.address();
  return typeof address === 'object' && address !== null ? address.port : port;
}

function overviewFrom(
  { reeve, index, looks, follower }: Pick<ConsoleState, 'reeve' | 'index' | 'looks' | 'follower'>,
  namespace: string,
) {
  const whose = namespace === 'default' ? {} : { namespace };
  /** As the last overview has found them. */
  let open: readonly OpenTasks[] = [];
  const closerReasons = new KeptValue({
    pace: 'steady',
    ageMsMax: CLOSER_MS_MAX,
    read: async () => lookClosely(reeve, open, (await looks.surroundings.get()).value),
  });
  return new KeptValue({
    ageMsMax: OVERVIEW_MS_MAX,
    read: async () => {
      const around = await looks.surroundings.get();
      // Schedules are a part of it that may be missing.
      const schedules = await looks.schedules.get().then(
        ({ value }) => value,
        () => [],
      );
      const coordinators = looks.coordinators.latest();
      const now = Date.now();
      const survey = surveyOf(index.rows, now);
      open = survey.open;
      const closer = closerReasons.latest() ?? new Map();
      return {
        ...overviewOf({ index, survey, around, coordinators, schedules, closer, now }),
        ...whose,
        ...readingOf({ index, follower }),
        ...searchOf({ index }, {}),
      };
    },
  });
}

/** An address that a browser can open. */
function nameOf(host: string): string {
  if (EVERYWHERE.has(host)) return '127.0.0.1';
  return host.includes(':') ? `[${host}]` : host;
}
