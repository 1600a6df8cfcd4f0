import { createHash } from 'node:crypto';
import { AccessStore } from '@reeve/access';
import { codeOf, type Logger, messageOf, silent } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type Coordination, connect as openSession } from '@reeve/client';
import { retryStart, START_TIMEOUT_MS } from '@reeve/client/retry-start';
import { ConfigPublisher } from '@reeve/configuration';
import { connect, type Reeve, runWorker } from '@reeve/library';
import { runMaster } from '@reeve/master';
import { startRelay } from '@reeve/relay/relay';
import { SeededRandom, type World } from '@reeve/simulator';
import { releaseHolds, ThrottleReader } from '@reeve/task-store';
import { Layout, NOTICE_QUEUE } from '@reeve/tasks';
import { SimulatedStore } from './blobs/simulated-store.ts';
import { SHARED } from './checkers/limits/fairness.ts';
import { EVENT_HANDLERS } from './events/event-story.ts';
import { createOrderHandlers } from './orders/handlers.ts';
import { OUTBOX_HANDLERS, OUTBOX_SETTINGS } from './outbox/outbox-story.ts';
import type { Recorder } from './recorder.ts';
import { SimProcess } from './runtime/process.ts';
import { linkFaults } from './runtime/socket.ts';
import {
  EAGER_INDEX,
  GRACE_MS,
  LIMITS,
  OFFER,
  OWN_LIMIT,
  RATE_SETTINGS,
  RATES,
  RETAIN_GRACE_MS,
  TUNED,
} from './settings.ts';
import type { Setup } from './setup.ts';
import { GeneratedHandlers } from './swarm/handlers.ts';
import { BULK, BULK_BREAKER_SETTINGS, BULK_SETTINGS, createBulkHandler } from './workloads/bundles.ts';
import { Client } from './workloads/client.ts';
import { Handlers } from './workloads/handlers.ts';
import { createCallerHandler } from './workloads/limited-steps.ts';
import { createLoopHandlers } from './workloads/loops.ts';
import { createOutageHandlers } from './workloads/outage.ts';
import { KEEPER_PREFIX, toReleaseOptions } from './workloads/releases.ts';

const SESSION_TIMEOUT_MS = 2_000;
const CLIENT_TIMEOUT_MS = 120_000;
const OPERATOR = 'root:secret';
const AUTH = [{ scheme: 'digest', auth: Buffer.from(OPERATOR) }];
const RESTART_MS = 200;
/** The coordinators have the addresses below this one. */
const FIRST_PLACE = 1_001;
/** A process may exit at startup with these codes, which mean that it could not reach a coordinator. */
const UNREACHABLE = new Set(['unreachable', 'connection_loss', 'session_expired', 'connect_timeout']);

/** How a bug appears in the facts of a log line. */
const BUG = /invariant broken|unreachable value|Cannot read properties|is not a function/;

/** A master, worker or client across its restarts. */
export interface Node {
  readonly name: string;
  process: SimProcess;
  /** Set once it has started. `drain` waits for running tasks; `stop` aborts them. */
  shutdown?: { drain(): Promise<void>; stop(): Promise<void>; readonly workerId?: string } | undefined;
  client?: Client;
  /** The number of the release that a worker runs from its next start. Default: 1. */
  release?: number;
}

/** The real masters, workers and SDK clients of one run, each in a simulated process that is restarted when it exits. */
export class Cluster {
  readonly world: World;
  readonly nodes = new Map<string, Node>();
  readonly handlers: Handlers;
  /** The workers that have completed a graceful stop: the node's name by worker id. */
  readonly stoppedWorkers = new Map<string, string>();
  /** When each host left for good. */
  readonly departures = new Map<string, number>();
  /** When each process was down. */
  readonly outages: { readonly name: string; readonly from: number; readonly to: number }[] = [];
  readonly #generated: GeneratedHandlers;
  readonly #setup: Setup;
  readonly #recorder: Recorder;
  readonly #servers: string;
  #nextPlace = FIRST_PLACE;

  constructor(world: World, setup: Setup, recorder: Recorder) {
    this.world = world;
    this.handlers = new Handlers(recorder);
    this.#generated = new GeneratedHandlers(this, recorder);
    this.#setup = setup;
    this.#recorder = recorder;
    this.#servers = [...world.members.keys()].map((id) => `10.0.0.1:${id}`).join(',');
  }

  /** A node by name; `primary` is the master that began the current term. */
  find(name: string): Node | undefined {
    return this.nodes.get(name === 'primary' ? (this.#recorder.ledger.sessions.primaryName ?? 'm1') : name);
  }

  /** Starts the node `name`: `m1` is a master, `w1` a worker, `c1` a client, `r1` a relay. */
  add(name: string): void {
    const node: Node = { name, process: this.#spawn(name) };
    this.nodes.set(name, node);
    this.#boot(node);
  }

  /** Gives a worker the next release. `keeperMs` later, its old release gets a worker for pinned tasks, unless it has one. */
  upgrade(node: Node, keeperMs: number): void {
    const { release = 1 } = node;
    const { pins } = this.#recorder;
    node.release = release + 1;
    pins.newest = Math.max(pins.newest, node.release);
    // Without releases, the keeper would be an ordinary worker on a host that the checkers do not know.
    if (this.#setup.releases === 1) this.world.timeline.after(keeperMs, () => this.#addKeeper(release));
  }

  #addKeeper(release: number): void {
    const name = `${KEEPER_PREFIX}${release}`;
    if (this.nodes.has(name)) return;
    const node: Node = { name, release, process: this.#spawn(name) };
    this.nodes.set(name, node);
    this.#boot(node);
  }

  addStore(): SimulatedStore {
    return new SimulatedStore(this.#spawn('store'), this.#recorder.blobs, () =>
      openSession({ servers: this.#servers, auth: AUTH }),
    );
  }

  /** Publishes the concurrency limits and the roles, and then calls `onDone`. */
  configure(onDone: () => void): void {
    this.#spawn('admin').after(0, async () => {
      const client = await openSession({ servers: this.#servers, auth: AUTH });
      const set = {
        [`limits/${LIMITS.keyFamily}/atOnce`]: LIMITS.perKey,
        [OWN_LIMIT.setting]: OWN_LIMIT.limit,
        ...RATE_SETTINGS,
        ...(this.#setup.relays > 0 && OUTBOX_SETTINGS),
        ...(this.#setup.bundles > 0 && BULK_SETTINGS),
        ...(this.#setup.bundles === 2 && BULK_BREAKER_SETTINGS),
        [`queues/${LIMITS.queue}/limit`]: LIMITS.perQueue,
        [`queues/${SHARED.queue}/limit`]: SHARED.limit,
        ...Object.fromEntries(Object.entries(SHARED.weights).map(([tenant, weight]) => [`weights/${tenant}`, weight])),
      };
      await new ConfigPublisher(client, { path: '/reeve/config', author: 'simulator' }).publish({ set });
      if (this.#setup.viewers > 0) await grantRoles(new AccessStore(client, '/reeve'), this.#setup.viewers);
      await client.close();
      onDone();
    });
  }

  /** Sets a config key, or removes it if `value` is undefined, and then calls `onDone`. It outlasts coordinator faults. */
  publish(
    key: string,
    value: number | Readonly<Record<string, string | number>> | undefined,
    onDone: () => void,
  ): void {
    const change = value === undefined ? { remove: [key] } : { set: { [key]: value } };
    const options = { path: '/reeve/config', author: 'simulator' };
    this.#administer((client) => new ConfigPublisher(client, options).publish(change), onDone);
  }

  /** Ends the holds of all keys. */
  releaseHolds(onDone: () => void): void {
    this.#administer(
      async (client) => releaseHolds(client, await new ThrottleReader(client, new Layout()).readHolds()),
      onDone,
    );
  }

  #administer(act: (client: Coordination) => Promise<unknown>, onDone: () => void): void {
    const attempt = async () => {
      const client = await openSession({ servers: this.#servers, auth: AUTH });
      await act(client).finally(() => client.close());
    };
    const isDone = (error: unknown) => codeOf(error) === 'key_unknown';
    this.#spawn('admin').after(0, async () => {
      while (!(await attempt().then(() => true, isDone))) await sleep(RESTART_MS);
      onDone();
    });
  }

  /** Runs `act` in a client of its own, which is killed after the `writes`th write, and then calls `onDone`. */
  crashDuring(act: (reeve: Reeve) => Promise<unknown>, writes: number, onDone: () => void): void {
    const process = this.#spawn('caller');
    process.after(0, async () => {
      const reeve = await connect({ connect: this.#servers, auth: AUTH, timeoutMs: CLIENT_TIMEOUT_MS });
      this.afterWrites(writes, () => {
        process.kill();
        onDone();
      });
      await act(reeve);
      onDone();
    });
  }

  /** Calls `act` after the `count`th write from now, before its reply can arrive. */
  afterWrites(count: number, act: () => void): void {
    const { writeListeners } = this.#recorder;
    let left = count;
    const listener = () => {
      left -= 1;
      if (left > 0) return;
      writeListeners.delete(listener);
      this.world.timeline.after(0, act);
    };
    writeListeners.add(listener);
  }

  /** Kills the node's process, and never starts another. */
  remove(node: Node): void {
    this.departures.set(node.name, this.departures.get(node.name) ?? this.world.timeline.nowMs);
    this.restart(node, 0);
  }

  /** Kills the node's process and starts a new one `downMs` later. */
  restart(node: Node, downMs: number): void {
    if (node.process.isDead) return;
    node.process.kill();
    node.shutdown = undefined;
    this.handlers.processKilled(node.process);
    const from = this.world.timeline.nowMs;
    this.outages.push({ name: node.name, from, to: from + downMs });
    this.world.timeline.after(downMs, () => {
      if (this.departures.has(node.name)) return;
      node.process = this.#spawn(node.name);
      this.#boot(node);
    });
  }

  #spawn(name: string): SimProcess {
    const { seed, clockSkewMs: skewMax } = this.#setup;
    const clockSkewMs = new SeededRandom(seed, `clock ${name}`).integer(-skewMax, skewMax);
    this.#nextPlace += 1;
    const process = new SimProcess({ world: this.world, name, place: this.#nextPlace, clockSkewMs });
    linkFaults(process).bytesPerMs = this.#setup.linkKBps;
    linkFaults(process).splitsFrames = this.#setup.splitFrames === 1;
    return process;
  }

  #boot(node: Node): void {
    node.process.after(0, () =>
      this.#main(node).catch((error: unknown) => {
        const message = `${node.name} exited at startup with ${codeOf(error)}: ${messageOf(error)}`;
        if (UNREACHABLE.has(codeOf(error) ?? '')) this.#recorder.trace(node.name, message);
        else this.#recorder.report({ rule: 'startup', message });
        this.restart(node, RESTART_MS);
      }),
    );
  }

  async #main(node: Node): Promise<void> {
    const { name, process } = node;
    const common = { connect: this.#servers, auth: AUTH, logger: this.#logger(name) };
    const member = { ...common, name, sessionTimeoutMs: SESSION_TIMEOUT_MS };
    const { slots, retainMax } = this.#setup;
    if (name.startsWith('m')) {
      const options = {
        ...member,
        retainFinishedMax: retainMax,
        retainGraceMs: RETAIN_GRACE_MS,
        ...(this.#setup.delayIndex === 1 && EAGER_INDEX),
      };
      // As `reeve master` does.
      const master = await retryStart(() => runMaster(options), {
        timeoutMs: START_TIMEOUT_MS,
        onRetry: (error) => this.#recorder.trace(name, `retries its start after ${codeOf(error)}`),
      });
      node.shutdown = { drain: () => master.stop(), stop: () => master.stop() };
    } else if (name.startsWith('w')) {
      const queues = ['default', 'other', SHARED.queue, LIMITS.queue, RATES.queue.name, TUNED, NOTICE_QUEUE];
      const handlers = {
        ...createLoopHandlers(this.#recorder),
        ...(this.#setup.relays > 0 && OUTBOX_HANDLERS),
        ...(this.#setup.bundles > 0 && { [BULK.handler]: createBulkHandler(this.#recorder, process) }),
        ...(this.#setup.events === 1 && EVENT_HANDLERS),
        ...createOrderHandlers({ recorder: this.#recorder, isNew: (node.release ?? 1) > 1 }),
        ...createOutageHandlers(this.#recorder),
        caller: createCallerHandler(this.#recorder),
        ...this.handlers.bind(process),
        ...this.#generated.bind(process, this.#setup),
      };
      node.shutdown = await runWorker({
        ...member,
        ...OFFER,
        labels: { 'reeve.host': name },
        handlers,
        queues,
        concurrency: slots,
        drainMs: 500,
        graceMs: GRACE_MS,
        signals: [],
        ...(this.#setup.pinned === 1 && { release: 'v1' }),
        ...(this.#setup.releases === 1 && toReleaseOptions(name, node.release ?? 1, this.#recorder)),
      });
    } else if (name.startsWith('r')) {
      const relay = await startRelay(this.#recorder.outbox.open(process), { ...member, name: 'shop', relayId: name });
      node.shutdown = { drain: relay.stop, stop: relay.stop };
    } else {
      const reeve = await connect({ ...common, connectTimeoutMs: SESSION_TIMEOUT_MS, timeoutMs: CLIENT_TIMEOUT_MS });
      node.client = new Client({ reeve, process, recorder: this.#recorder, handlers: this.handlers });
    }
  }

  /** Traces log lines. A logged invariant failure is a violation, even if the process recovers from it. */
  #logger(name: string): Logger {
    const recorder = this.#recorder;
    const log = (facts: object, message: string) => {
      if (recorder.isTracing) recorder.trace(name, `log: ${message} ${JSON.stringify(facts)}`);
      if ('reason' in facts && facts.reason === 'recovered') recorder.recoveryTimes.push(recorder.now().atMs);
      if (Object.values(facts).some((fact) => BUG.test(String(fact)))) {
        recorder.report({ rule: 'crash', message: `${name} logged "${message}": ${JSON.stringify(facts)}` });
      }
    };
    return { ...silent, info: log, warn: log, error: log };
  }
}

async function grantRoles(access: AccessStore, viewers: number): Promise<void> {
  const identity = (credentials: string) =>
    `digest:${credentials.split(':')[0]}:${createHash('sha1').update(credentials).digest('base64')}`;
  await access.grant('operator', [identity(OPERATOR)]);
  await access.grant(
    'viewer',
    Array.from({ length: viewers }, (_, i) => identity(`person${i}@example.com:secret`)),
  );
  await access.apply();
}
