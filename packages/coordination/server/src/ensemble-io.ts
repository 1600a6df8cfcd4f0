import { type Logger, messageOf } from '@reeve/base';
import type { CertificateExpiry } from '@reeve/base/certificates';
import { setTimeout } from '@reeve/base/timers';
import type { Outbox, ReplicaEvent } from '@reeve/replica';
import { type LogFault, type Storage, writeEpochs } from '@reeve/storage';
import {
  type Lineage,
  type Membership,
  type SnapshotSource,
  writeSlice,
  writeSnapshotEnd,
  type ZabNote,
  type ZabOutbox,
} from '@reeve/zab';
import { reportDifference, writeStanding } from './comparison-files.ts';
import { LineageWriter } from './lineage-file.ts';
import { sameMembers, writeDynamicConfig } from './peers/dynamic-config.ts';
import type { EnsembleConfig } from './peers/ensemble-config.ts';
import type { LinkFacts } from './peers/link-traffic.ts';
import { Peers } from './peers/peers.ts';
import { replaceSessionSecret } from './session-secret.ts';

export interface EnsembleIoOptions {
  readonly config: EnsembleConfig;
  readonly dataDirectory: string;
  readonly logger: Logger;
  readonly step: (event: ReplicaEvent) => void;
  /** Restarts the member from disk. */
  readonly restart: () => void;
  readonly disputes: DisputeCounter;
}

/** Counts the disputes between replicas in which this member took part. It outlasts the restart that each one causes. */
export interface DisputeCounter {
  count: number;
}

/** High and low watermarks of the log backlog. Above the first, a learner stops reading from its leader. */
const BACKLOG_BYTES_MAX = 32 * 1024 * 1024;
const BACKLOG_BYTES_MIN = 8 * 1024 * 1024;

/**
 * Performs the outbox actions that only occur in an ensemble: peer messages, epochs, truncation and snapshot
 * installation.
 */
export class EnsembleIo {
  readonly #config: EnsembleConfig;
  readonly #dataDirectory: string;
  readonly #logger: Logger;
  readonly #step: EnsembleIoOptions['step'];
  readonly #restart: EnsembleIoOptions['restart'];
  readonly #disputes: DisputeCounter;
  readonly #peers: Peers;
  readonly #lineage: LineageWriter;
  #storage: Storage | undefined;
  #timer: NodeJS.Timeout | undefined;
  #wakeAtMs = 0;
  #paused = false;
  #isStopped = false;
  /** The messages that passed the framing, but that Zab could not decode. */
  #invalidMessages = 0;

  constructor({ config, dataDirectory, logger, step, restart, disputes }: EnsembleIoOptions) {
    this.#config = config;
    this.#dataDirectory = dataDirectory;
    this.#logger = logger;
    this.#step = step;
    this.#restart = restart;
    this.#disputes = disputes;
    this.#lineage = new LineageWriter(dataDirectory, logger);
    this.#peers = new Peers({
      config,
      logger,
      frames: { writeSlice, writeSnapshotEnd },
      emit: (event) => step({ kind: 'zab', event } as ReplicaEvent),
    });
  }

  /**
   * Starts listening for other members.
   *
   * @param remembered the latest membership on disk, committed or not
   * @throws ListenError if it cannot listen
   */
  async start(storage: Storage, remembered: Membership | undefined): Promise<void> {
    this.#storage = storage;
    if (remembered !== undefined && remembered.version > this.#config.membership.version) {
      this.#warnIfOutdated(remembered);
      this.#peers.remember(remembered);
    }
    await this.#peers.listen();
  }

  get certificates(): readonly CertificateExpiry[] {
    return this.#peers.certificates;
  }

  get links(): readonly LinkFacts[] {
    return this.#peers.links;
  }

  get disputes(): number {
    return this.#disputes.count;
  }

  get invalidFrames(): number {
    return this.#peers.invalidFrames + this.#invalidMessages;
  }

  /**
   * Persists the state that must be durable before any other part of the outbox takes effect. If that fails, it returns
   * `false` and restarts the member, and the rest of the outbox must be discarded.
   */
  persist({ membership, secret, standing, differences, zab }: Outbox): boolean {
    for (const difference of differences) reportDifference(difference, this.#dataDirectory, this.#logger);
    if (standing === 'disputed') this.#disputes.count += 1;
    try {
      if (membership !== undefined) this.#reconfigured(membership);
      if (secret !== undefined) replaceSessionSecret(this.#dataDirectory, secret);
      if (standing !== undefined) writeStanding(this.#dataDirectory, standing);
      if (zab.epochs !== undefined) writeEpochs(this.#dataDirectory, zab.epochs);
    } catch (error) {
      const facts = { reason: messageOf(error), dataDirectory: this.#dataDirectory };
      this.#logger.error(
        { event: 'promise_unwritten', ...facts },
        'cannot save the epoch, session secret or membership; restarting',
      );
      this.#restart();
      return false;
    }
    if (zab.truncate !== undefined) void this.#truncate(zab.truncate);
    if (zab.install !== undefined) void this.#install(zab.install);
    return true;
  }

  /** Sends the Zab messages. */
  send(zab: ZabOutbox): void {
    this.#peers.perform(zab);
    for (const note of zab.notes) this.#log(note);
    if (zab.restart === 'needed') this.#restart();
  }

  /** Stops reading from the leader while the disk is far behind. It steps the replica, so clear the outbox first. */
  applyBackpressure(): void {
    const backlogBytes = this.#storage?.backlogBytes ?? 0;
    const paused = this.#paused ? backlogBytes >= BACKLOG_BYTES_MIN : backlogBytes > BACKLOG_BYTES_MAX;
    if (paused === this.#paused) return;
    this.#paused = paused;
    if (paused) this.#peers.pause();
    else this.#peers.resume();
    this.#step({ kind: 'zab', event: { kind: 'reading', state: paused ? 'paused' : 'resumed' } });
  }

  /** Stores the lineage in the background. */
  remember(lineage: Lineage): void {
    this.#lineage.update(lineage);
  }

  /** Waits for the last write of the lineage. */
  close(): Promise<void> {
    return this.#lineage.close();
  }

  /** Schedules a Zab timer event in at most `ms` milliseconds. */
  wakeIn(ms: number | undefined): void {
    if (ms === undefined) return;
    const atMs = performance.now() + ms;
    if (this.#timer !== undefined && this.#wakeAtMs <= atMs) return;
    clearTimeout(this.#timer);
    this.#wakeAtMs = atMs;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#step({ kind: 'zab', event: { kind: 'timer' } });
    }, ms);
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    this.#peers.stop();
  }

  /** Warns that the stored membership, which takes precedence once committed, differs from the `server.N` lines. */
  #warnIfOutdated(remembered: Membership): void {
    const { membership, dynamicConfigFile } = this.#config;
    if (sameMembers(membership, remembered)) return;
    const facts = {
      configured: formatMembers(membership),
      members: formatMembers(remembered),
      version: versionText(remembered),
    };
    const advice =
      dynamicConfigFile === undefined
        ? 'update the configuration, or set dynamicConfigFile to keep it updated automatically'
        : 'updating the dynamicConfigFile';
    const message = `the configured members differ from the current ensemble; ${advice}`;
    this.#logger.warn({ event: 'configured_members_outdated', ...facts }, message);
  }

  #reconfigured(membership: Membership): void {
    const { id, dynamicConfigFile } = this.#config;
    this.#peers.reconfigured(membership);
    const isMember = membership.members.some((member) => member.id === id);
    if (!isMember) {
      // Do not rewrite the file: without its own line, the member could not start and be added again.
      return this.#logger.warn(
        { event: 'member_removed', version: versionText(membership) },
        'this member was removed from the ensemble; stop it, or add it again',
      );
    }
    if (dynamicConfigFile === undefined) return;
    try {
      writeDynamicConfig(dynamicConfigFile, membership);
    } catch (error) {
      // Not fatal: the membership is also stored in the tree, whose newer version takes precedence.
      const facts = { file: dynamicConfigFile, reason: messageOf(error), version: versionText(membership) };
      this.#logger.error(
        { event: 'dynamic_config_unwritten', ...facts },
        'cannot update the dynamicConfigFile; it lists the previous members',
      );
    }
  }

  async #truncate(zxid: number): Promise<void> {
    try {
      await this.#storage?.truncate(zxid);
    } catch (error) {
      return this.#failed(error, 'cannot truncate the log to match the leader');
    }
    this.#step({ kind: 'zab', event: { kind: 'truncated' } });
  }

  async #install(source: SnapshotSource): Promise<void> {
    try {
      const incoming = this.#storage?.install(source.zxid);
      for (const slice of source.slices) await incoming?.take(slice);
      await incoming?.finish(source.lastZxidSeen());
    } catch (error) {
      return this.#failed(error, "cannot write the leader's snapshot");
    }
    this.#step({ kind: 'zab', event: { kind: 'installed' } });
  }

  /** Restarts the member from disk after a failed truncation or snapshot installation. */
  #failed(error: unknown, what: string): void {
    // A member that stops, for example because its leader has left, closes the storage under the installation.
    if (this.#isStopped) return;
    const fault: LogFault = { code: 'disk_failed', reason: messageOf(error) };
    this.#logger.error({ event: 'synchronisation_failed', reason: fault.reason }, `${what}; restarting from disk`);
    this.#step({ kind: 'storage_failed', fault });
  }

  #log({ level, message, facts }: ZabNote): void {
    if (facts.event === 'member_message_invalid') this.#invalidMessages += 1;
    this.#logger[level]({ ...facts }, message);
  }
}

function formatMembers({ members }: Membership): string {
  return members.map(({ id, role }) => `${id}:${role}`).join(' ');
}

/** Hexadecimal, as in the dynamic configuration file. */
function versionText({ version }: Membership): string {
  return version.toString(16);
}
