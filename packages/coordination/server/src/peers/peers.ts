import type { Logger } from '@reeve/base';
import type { CertificateExpiry } from '@reeve/base/certificates';
import { type MemberId, type Membership, ZAB_DEFAULTS, type ZabEvent, type ZabOutbox } from '@reeve/zab';
import { RateLimitedLog } from '../rate-limited-log.ts';
import { Dialler } from './dialler.ts';
import type { EnsembleConfig } from './ensemble-config.ts';
import { readEnsembleSecret } from './ensemble-secret.ts';
import type { SnapshotFrames } from './link-output.ts';
import type { LinkFacts } from './link-traffic.ts';
import { Links } from './links.ts';
import { type MemberAddress, parseMemberAddress } from './member-address.ts';
import { MemberAllowlist } from './member-allowlist.ts';
import type { InvalidInput } from './message-reader.ts';
import { NotificationInbox } from './notification-inbox.ts';
import { NotificationSender } from './notification-sender.ts';
import type { PeerContext } from './peer-context.ts';
import { PeerListener } from './peer-listener.ts';
import { type PeerAddress, plainTransport } from './peer-transport.ts';
import type { AuthenticatedPeer } from './run-handshake.ts';
import { openTlsTransport } from './tls-transport.ts';

/** Maximum frame size between members. A whole multi, or a session close with all its ephemeral znodes, must fit. */
const FRAME_BYTES_MAX = 256 * 1024 * 1024;

export interface PeersOptions {
  readonly config: EnsembleConfig;
  readonly logger: Logger;
  readonly frames: SnapshotFrames;
  /** Receives network events. Never called synchronously from a method of `Peers`. */
  readonly emit: (event: ZabEvent) => void;
  /** Above this many unsent bytes, a learner is disconnected. */
  readonly backlogBytesMax?: number;
}

/**
 * The network layer of Zab: election notifications on the election ports, and leader-learner links on the peer ports.
 * It performs the Zab outbox and reports events, but makes no protocol decisions.
 *
 * @example
 * const peers = new Peers({ config, logger, frames, emit: (event) => step({ kind: 'zab', event }) });
 * await peers.listen();
 * peers.perform(replica.outbox.zab);
 */
export class Peers {
  readonly #config: EnsembleConfig;
  readonly #logger: Logger;
  readonly #throttledLog: RateLimitedLog;
  readonly #addresses = new Map<MemberId, MemberAddress>();
  readonly #senders = new Map<MemberId, NotificationSender>();
  readonly #inbox: NotificationInbox;
  readonly #links: Links;
  #invalidFrames = 0;
  #context: PeerContext | undefined;
  #dialler: Dialler | undefined;
  #listeners: PeerListener[] = [];

  constructor(options: PeersOptions) {
    const { config, logger, frames, emit, backlogBytesMax = ZAB_DEFAULTS.learnerBacklogBytesMax } = options;
    this.#config = config;
    this.#logger = logger;
    const throttledLog = new RateLimitedLog(logger);
    this.#throttledLog = throttledLog;
    this.#inbox = new NotificationInbox({
      notified: (notification) => emit({ kind: 'notified', notification }),
      invalid: (member, error) => this.#invalidVote(member, error),
    });
    const invalid = (member: MemberId, error: InvalidInput) => this.#invalidMessage(member, error);
    this.#links = new Links({ throttledLog, frames, backlogBytesMax, frameBytesMax: FRAME_BYTES_MAX, emit, invalid });
    this.#loadAddresses(config.membership);
  }

  /**
   * Loads the credentials, starts listening and starts connecting to the other members.
   *
   * @throws SecurityError or ListenError
   */
  async listen(): Promise<void> {
    const context = {
      ...(await createContext(this.#config, this.#logger, this.#throttledLog)),
      hostOf: (member: MemberId) => this.#addresses.get(member)?.host,
    };
    this.#context = context;
    // Allow both the configured and the stored hosts: newly added members may be the ones that bring the update.
    const configured = toHosts(this.#config.membership.members.flatMap(({ place }) => parseMemberAddress(place) ?? []));
    await context.addresses?.follow([...this.#hosts, ...configured], this.#addresses.get(this.#config.id)?.host);
    this.#dialler = new Dialler(context, {
      purpose: 'peer',
      findAddress: (member) => peerAddress(this.#addresses.get(member)),
      onConnected: (peer) => this.#links.add(peer, 'dialled'),
    });
    try {
      await this.#open(context);
    } catch (error) {
      this.stop();
      throw error;
    }
    this.#updateSenders(context);
  }

  get certificates(): readonly CertificateExpiry[] {
    return this.#context?.transport.certificates ?? [];
  }

  get links(): readonly LinkFacts[] {
    return this.#links.facts;
  }

  /** The number of corrupt or malformed frames that other members have sent. */
  get invalidFrames(): number {
    return this.#invalidFrames;
  }

  /** Performs the network actions of an outbox, in the order that `ZabOutbox` specifies. */
  perform(outbox: ZabOutbox): void {
    this.#links.send(outbox);
    for (const [member, notification] of outbox.notifications) this.#senders.get(member)?.send(notification);
    this.#links.close(outbox.closing);
    if (outbox.dial !== undefined) this.#dialler?.dial(outbox.dial.leader);
  }

  /** Applies the stored membership, whose addresses override the configuration. Call it before `listen`. */
  remember(membership: Membership): void {
    this.#loadAddresses(membership);
  }

  /** Applies a new membership. Changes to this member's own ports take effect at its next start. */
  reconfigured(membership: Membership): void {
    this.#addresses.clear();
    this.#loadAddresses(membership);
    if (this.#context === undefined) return;
    void this.#context.addresses?.follow(this.#hosts, this.#addresses.get(this.#config.id)?.host);
    this.#updateSenders(this.#context);
  }

  /** Stops reading from the leader until `resume`, so that the disk can catch up. */
  pause(): void {
    this.#links.pause();
  }

  resume(): void {
    this.#links.resume();
  }

  /** Closes all connections. No further events are emitted. */
  stop(): void {
    for (const listener of this.#listeners.splice(0)) listener.close();
    this.#dialler?.stop();
    for (const sender of this.#senders.values()) sender.stop();
    this.#senders.clear();
    this.#inbox.stop();
    this.#links.stop();
    this.#context?.transport.stop();
    this.#context = undefined;
  }

  get #hosts(): string[] {
    return toHosts([...this.#addresses.values()]);
  }

  async #open(context: PeerContext): Promise<void> {
    const { id, listenOn } = this.#config;
    const own = this.#addresses.get(id);
    if (own === undefined) return;
    const host = listenOn === 'every_address' ? '*' : own.host;
    const election = new PeerListener(context, 'election', (peer) => this.#onElectionConnection(peer));
    const links = new PeerListener(context, 'peer', (peer) => this.#links.add(peer, 'accepted'));
    this.#listeners.push(election, links);
    await election.listen(host, own.electionPort);
    await links.listen(host, own.peerPort);
  }

  #invalidMessage(member: MemberId, error: InvalidInput): void {
    this.#invalidFrames += 1;
    this.#throttledLog.warn(
      { event: 'member_message_invalid', member, ...error.facts },
      `invalid message from a member, connection closed: ${error.message}`,
    );
  }

  #invalidVote(member: MemberId, error: InvalidInput): void {
    this.#invalidFrames += 1;
    this.#throttledLog.warn(
      { event: 'member_vote_invalid', member, ...error.facts },
      `invalid vote from a member, connection closed: ${error.message}`,
    );
  }

  /** An incoming connection shows that the member is up, so connect to it without waiting for the backoff. */
  #onElectionConnection(peer: AuthenticatedPeer): void {
    this.#inbox.add(peer);
    this.#senders.get(peer.peer)?.retryNow();
  }

  #loadAddresses({ members }: Membership): void {
    for (const { id, place } of members) {
      const known = parseMemberAddress(place);
      if (known !== undefined) this.#addresses.set(id, known);
      else
        this.#logger.warn(
          { event: 'member_address_invalid', member: id, place },
          'invalid member address; not connecting',
        );
    }
  }

  /** Keeps one notification sender per other member, at its current address. */
  #updateSenders(context: PeerContext): void {
    for (const [member, sender] of this.#senders) {
      const { host, port } = sender.end.address;
      const place = this.#addresses.get(member);
      if (place?.host === host && place.electionPort === port) continue;
      sender.stop();
      this.#senders.delete(member);
    }
    for (const [member, place] of this.#addresses) {
      if (member === this.#config.id || this.#senders.has(member)) continue;
      const address = { host: place.host, port: place.electionPort };
      this.#senders.set(member, new NotificationSender(context, { member, address }));
    }
  }
}

async function createContext(
  { id: self, connectTimeoutMs, security, peerAddresses }: EnsembleConfig,
  logger: Logger,
  throttledLog: RateLimitedLog,
): Promise<Omit<PeerContext, 'hostOf'>> {
  const { secretFile, tls } = security;
  const isOpen = secretFile === undefined && tls === undefined;
  const addresses = isOpen && !peerAddresses.includes('*') ? new MemberAllowlist(peerAddresses) : undefined;
  const secret = secretFile === undefined ? undefined : await readEnsembleSecret(secretFile, logger);
  const transport = tls === undefined ? plainTransport : await openTlsTransport({ config: tls, logger, throttledLog });
  return { self, connectTimeoutMs, logger, throttledLog, secret, transport, addresses };
}

function toHosts(places: readonly MemberAddress[]): string[] {
  return places.map(({ host }) => host);
}

function peerAddress(place: MemberAddress | undefined): PeerAddress | undefined {
  return place && { host: place.host, port: place.peerPort };
}
