import type { Registry } from '@prometheus-io/client';
import { bracketIpv6 } from '@reeve/base';
import type { CertificateExpiry } from '@reeve/base/certificates';
import { setInterval } from '@reeve/base/timers';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { WorkerSettings } from '@reeve/execution';
import { AttemptMetrics, BoundedLabels, ReeveRegistry } from '@reeve/execution/metrics';
import type { Reeve } from '@reeve/sdk';
import { type ConnectOptions, connect } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { withoutAudit, withStoredForms } from '@reeve/sdk/reeve';
import { resolveTarget } from '@reeve/sdk-core/connecting';
import { keepEncrypted } from '@reeve/sdk-core/encryption';
import { type OpenTasks, surveyRows } from '@reeve/task-index';
import { BlobClient } from '@reeve/task-store';
import { IdempotencyStore } from './api/idempotency/idempotency-store.ts';
import { ReplayCache } from './api/idempotency/replay-cache.ts';
import { Audit } from './audit/audit.ts';
import { Cookies } from './auth/cookies.ts';
import { type GuardOptions, WILDCARD_HOSTS } from './auth/guard.ts';
import { KeySessions } from './auth/key-sessions.ts';
import { ConsoleLinks } from './auth/links/console-links.ts';
import { linkTo } from './auth/links/links.ts';
import { type SignInOptions, setUpSignIn } from './auth/set-up-sign-in.ts';
import { TokenAuthenticator } from './auth/tokens/token-authenticator.ts';
import { UserDirectory } from './auth/users/user-directory.ts';
import { TokenVerifier } from './browsers/token-verifier.ts';
import { CachedValue } from './cache/cached-value.ts';
import { ClusterCaches } from './cache/cluster-caches.ts';
import { followTasks } from './cache/follow-tasks.ts';
import { reportCertificates } from './certificate-reporter.ts';
import { type ConsoleState, describeLoading, describeSearchRange, isConnected } from './console-state.ts';
import { EventBroadcaster } from './http/event-broadcaster.ts';
import type { Gateway } from './http/gateway.ts';
import { createMetricsReader } from './http/metrics-route.ts';
import { createPorts } from './http/ports.ts';
import { startNotifier } from './notifications/notifier.ts';
import { readDetailedReasons } from './overview/detailed-reasons.ts';
import { surveyIndex } from './overview/overview.ts';
import type { ServedLiveLogs } from './remote-workers/live-logs.ts';
import { TurnWorkers } from './remote-workers/turn-workers.ts';
import { TRANSFERS, WorkerValues } from './remote-workers/worker-values.ts';
import { maskSchedules } from './sensitive/reveal.ts';

/** Maximum age of the cached overview. */
const OVERVIEW_MS_MAX = 250;
/** Maximum age of the waiting reasons that require reading individual tasks. */
const REASONS_MS_MAX = 5_000;
/** Polls workers even without viewers, so that the index learns the release of short-lived workers. */
const WORKER_POLL_MS = 10_000;

type WithClient = <T>(work: (client: Coordination) => Promise<T>, options: RequestOptions) => Promise<T>;

export interface ConsoleOptions
  extends Pick<ConnectOptions, 'connect' | 'root' | 'namespace' | 'auth' | 'tls' | 'encryption' | 'connectTimeoutMs'>,
    Omit<SignInOptions, 'namespace'> {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** A second port, which serves only the API for applications, browsers and HTTP workers. 0 picks a free one. */
  readonly apiPort?: number | undefined;
  /** The address of `apiPort`. Default: `host`. */
  readonly apiHost?: string | undefined;
  /** Signs session cookies. Reusing the secret keeps sessions valid across restarts and consoles. */
  readonly secret: Buffer;
  /** Returns the certificates that serve this console, such as that of its proxy. */
  readonly readCertificates?: (() => readonly CertificateExpiry[]) | undefined;
  /** Private hosts or networks that webhooks may call. */
  readonly notifyTo?: readonly string[] | undefined;
  /** Origins whose pages may call the API with their own API key (CORS). */
  readonly allowOrigins?: readonly string[] | undefined;
  /** `false` refuses sign-in links, and the sessions of earlier ones. */
  readonly links?: boolean | undefined;
  readonly gateway?: Gateway | undefined;
  /** Starts to serve the logs of HTTP workers' tasks. Without it, only their tails are stored. */
  readonly serveLogs?: ((withClient: WithClient) => Promise<ServedLiveLogs>) | undefined;
  /** Maximum number of tasks in memory. Beyond it, the oldest finished tasks are dropped. */
  readonly tasksMax?: number | undefined;
}

export interface RunningConsole {
  readonly port: number;
  /** Present if one was requested. */
  readonly apiPort?: number;
  /** A single-use sign-in link with full access. If links are off, both are the console's URL. */
  readonly link: string;
  /** A single-use sign-in link with read-only access. */
  readonly readOnlyLink: string;
  isConnected(): Promise<boolean>;
  /** In the Prometheus text format. */
  readMetrics(): Promise<string>;
  stop(): Promise<void>;
}

/**
 * Starts the web console and the HTTP API for one namespace.
 *
 * @throws ReeveError `unreachable` if no coordinator is reachable
 * @throws ListenError if it cannot listen
 */
export async function runConsole(options: ConsoleOptions): Promise<RunningConsole> {
  const { secret, notifyTo = [], tasksMax, logger, gateway, readCertificates } = options;
  const { connect: servers, root, namespace = 'default', auth, tls, connectTimeoutMs } = options;
  const connection = { connect: servers, root, namespace: options.namespace, auth, tls, connectTimeoutMs };
  const reeve = withStoredForms(
    keepEncrypted(withoutAudit(await connect({ ...connection, encryption: options.encryption, logger }))),
  );
  // `live` is created below, because it needs the watcher.
  const tasks = followTasks(reeve, { tasksMax, logger, publish: (change) => live.publish(change) });
  const { index, watcher } = tasks;
  const caches = new ClusterCaches(reeve, connection, index);
  const tokens = new TokenAuthenticator(reeve, logger);
  const audit = new Audit(reeve, logger);
  const registry = new ReeveRegistry();
  const overview = createOverviewCache({ reeve, caches, ...tasks }, namespace);
  const turnWorkers = createRemoteWorkers(reeve, registry, options);
  const idempotency = new IdempotencyStore(reeve, logger);
  const state: ConsoleState = {
    reeve,
    ...tasks,
    startedAt: Date.now(),
    caches,
    tokens,
    directory: new UserDirectory(reeve, logger),
    taskTokens: new TokenVerifier(reeve, tokens),
    audit,
    idempotency,
    registrations: new ReplayCache(),
    secret,
    turnWorkers,
    overview,
  };
  const live: EventBroadcaster = new EventBroadcaster(state, logger);
  const links = new ConsoleLinks(reeve, logger);
  const readMetrics = createMetricsReader(registry, state);
  const access = await toGuardOptions(state, links, options);
  const ports = createPorts({ state, live, registry, readMetrics, gateway, logger }, access, options);
  const following = watcher.run();
  const workerPoll = startPolls(state);
  const notifier = startNotifier({ state, connection, notifyTo, logger });
  const stopReporting = readCertificates && reportCertificates({ reeve, readCertificates, registry, logger });
  const stop = async () => {
    stopReporting?.();
    clearInterval(workerPoll);
    links.stop();
    live.stop();
    // Releasing the HTTP workers ends their polls, which the server would otherwise wait for.
    await Promise.all([ports.close(), turnWorkers.stop(), notifier.stop()]);
    // Stop them again, because a request in flight may have registered another worker.
    await turnWorkers.stop();
    watcher.stop();
    await audit.stop();
    await reeve.close();
    await following;
  };
  try {
    await audit.start();
    const chosen = await ports.listen();
    const signIn = await announce(links, { ...options, port: chosen.port });
    return { ...chosen, ...signIn, isConnected: () => isConnected(state), readMetrics, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function toGuardOptions(
  { reeve, tokens, directory }: ConsoleState,
  links: ConsoleLinks,
  options: ConsoleOptions,
): Promise<GuardOptions> {
  const { secret, publicUrl, allowOrigins, proxy, gateway } = options;
  const cookies = new Cookies(secret, (publicUrl?.protocol ?? gateway?.protocol) === 'https:' ? 'tls' : 'plain');
  // Read the sign-outs once now, so that sessions keep working if the coordinators fail before the first request.
  const signIn = await directory
    .getSignOuts()
    .then(() => setUpSignIn(directory, cookies, options))
    .catch(async (error: unknown) => {
      await reeve.close();
      throw error;
    });
  const keySessions = new KeySessions(cookies, directory, options.namespace ?? 'default');
  const stores = { tokens, keySessions, links: options.links === false ? undefined : links };
  return { ...signIn, ...stores, cookies, host: (gateway ?? options).host, publicUrl, allowOrigins, proxy };
}

/** Announces the console, and returns what a browser opens to sign in. */
async function announce(
  links: ConsoleLinks,
  options: ConsoleOptions,
): Promise<Pick<RunningConsole, 'link' | 'readOnlyLink'>> {
  const { origin: url } = findUrl(options);
  if (options.links === false) {
    await links.add([], Date.now());
    await links.announce({ url, links: false });
    return { link: url, readOnlyLink: url };
  }
  const { operate, read } = await links.make(Date.now());
  await links.announce({ url });
  return { link: linkTo(url, operate), readOnlyLink: linkTo(url, read) };
}

/** The URL under which a browser reaches the console. */
function findUrl({ publicUrl, gateway, ...own }: ConsoleOptions): URL {
  const { host, port } = gateway ?? own;
  const name = WILDCARD_HOSTS.has(host) ? '127.0.0.1' : bracketIpv6(host);
  return publicUrl ?? new URL(`${gateway?.protocol ?? 'http:'}//${name}:${port}`);
}

function createRemoteWorkers(reeve: Reeve, registry: Registry, options: ConsoleOptions): TurnWorkers {
  const { auth, tls, namespace = 'default', logger } = options;
  const attempts = new AttemptMetrics(registry, { labels: new BoundedLabels(logger), namespace });
  const onAttempt: WorkerSettings['onAttempt'] = (attempt) => attempts.count(attempt);
  const servers = resolveTarget(options).connect;
  const { connection, layout } = getSession(reeve);
  const blobs = new BlobClient({ run: (work) => connection.run(work), layout, tls: connection.tls }, TRANSFERS);
  const { serveLogs: serve } = options;
  const serveLogs = serve && (() => serve((work, limits) => connection.run(work, limits)));
  return new TurnWorkers({ servers, auth, tls, layout, values: new WorkerValues(blobs), serveLogs, onAttempt, logger });
}

function startPolls({ caches, tokens, taskTokens, sensitive }: ConsoleState): NodeJS.Timeout {
  const refresh = () => {
    tokens.refresh();
    sensitive.refresh();
    taskTokens.ensureKey();
  };
  refresh();
  return setInterval(() => {
    caches.membership.latest();
    refresh();
  }, WORKER_POLL_MS);
}

function createOverviewCache(
  state: Pick<ConsoleState, 'reeve' | 'index' | 'caches' | 'watcher' | 'sensitive'>,
  namespace: string,
) {
  const { reeve, index, caches } = state;
  const namespaceField = namespace === 'default' ? {} : { namespace };
  /** The unfinished tasks found by the latest overview. */
  let open: readonly OpenTasks[] = [];
  const detailedReasons = new CachedValue({
    keepWarm: true,
    ageMsMax: REASONS_MS_MAX,
    read: async () => readDetailedReasons(reeve, open, (await caches.membership.get()).value),
  });
  return new CachedValue({
    ageMsMax: OVERVIEW_MS_MAX,
    read: async () => {
      const cluster = await caches.membership.get();
      // The overview is still useful when the schedules cannot be read.
      const schedules = await caches.schedules
        .get()
        .then(({ value }) => maskSchedules({ state }, value))
        .catch(() => []);
      const [ensemble, zooKeeper = []] = [caches.coordinators.latest(), caches.zooKeeper.latest()];
      const now = Date.now();
      const survey = surveyRows(index.rows, now);
      open = survey.open;
      const detailed = detailedReasons.latest() ?? new Map();
      return {
        ...surveyIndex({ index, survey, cluster, ensemble, zooKeeper, schedules, detailed, now }),
        ...namespaceField,
        ...describeLoading(state),
        ...describeSearchRange({ index }, {}),
      };
    },
  });
}
