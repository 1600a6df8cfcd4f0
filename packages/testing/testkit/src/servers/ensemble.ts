import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../eventually.ts';
import { freePort } from '../network/free-port.ts';
import { addressOf, PeerNetwork } from '../network/peer-network.ts';
import { temporaryDirectory } from '../temporary-directory.ts';
import { EngineProcess, fourLetterWord, modeIn } from './engine-process.ts';

/** Ensemble settings that a test can choose. */
export interface EnsembleOptions {
  /** The number of voting members. Default: 3. */
  readonly participants?: number;
  /** The number of observers. Default: 0. */
  readonly observers?: number;
  /** `tickTime`. Session timeouts range from 2 to 20 ticks. Default: 500. */
  readonly tickMs?: number;
  /** `none` sets long sync limits, so that a loaded machine does not cause an election in a test without faults. */
  readonly faults?: 'none';
  /** Additional lines for every `zoo.cfg`. */
  readonly config?: readonly string[];
  /** `breakable` routes peer traffic through a `PeerNetwork`. Default: `plain`. */
  readonly network?: 'plain' | 'breakable';
}

/** A server implementation that can form an ensemble. */
export interface EnsembleKind {
  readonly name: string;
  /** Whether `zoo.cfg` lists the peers by address, or by names that the hosts file resolves. */
  readonly peersBy?: 'address' | 'name';
  /** Returns the argv of a member. `hostsFile` has the format of /etc/hosts. */
  command(configFile: string, hostsFile: string): readonly string[];
}

/** The identity and ports of a member. */
interface MemberSpec {
  readonly id: number;
  readonly votes: 'participant' | 'observer';
  /** The quorum port and the election port. */
  readonly ports: readonly [number, number];
  readonly clientPort: number;
}

/** One member of an ensemble of real processes. */
export class EnsembleMember extends EngineProcess {
  readonly id: number;
  readonly votes: MemberSpec['votes'];

  constructor({ id, votes }: MemberSpec, facts: ConstructorParameters<typeof EngineProcess>[0]) {
    super(facts);
    this.id = id;
    this.votes = votes;
  }

  /** Returns the member's mode (leader, follower, observer) and epoch, or undefined if it is not serving. */
  async standing(): Promise<{ readonly mode: string; readonly epoch: number } | undefined> {
    const srvr = await fourLetterWord(this.port, 'srvr');
    const mode = modeIn(srvr);
    const zxid = /^Zxid: 0x([0-9a-f]+)$/m.exec(srvr)?.[1] ?? '';
    return mode === undefined ? undefined : { mode, epoch: Number.parseInt(zxid.slice(0, -8) || '0', 16) };
  }
}

/** An ensemble of real servers on 127.0.0.1. */
export class Ensemble {
  readonly name: string;
  readonly members: readonly EnsembleMember[];
  /** Set only with `network: 'breakable'`. */
  readonly network: PeerNetwork | undefined;

  constructor(facts: Pick<Ensemble, 'name' | 'members' | 'network'>) {
    this.name = facts.name;
    this.members = facts.members;
    this.network = facts.network;
  }

  /** A connect string of all members. */
  get connect(): string {
    return this.members.map(({ address }) => address).join();
  }

  /** Starts or restarts every member on the same ports and data. Resolves when all are serving. */
  async start(): Promise<void> {
    await Promise.all(this.members.map((member) => member.start()));
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.stop()));
  }

  /** Waits for a leader. If two members claim to lead, returns the one with the later epoch. */
  leader(): Promise<EnsembleMember> {
    const search = async () => {
      const standings = await Promise.all(
        this.members.map(async (member) => ({ member, epoch: -1, ...(await member.standing()) })),
      );
      const leaders = standings.filter((one) => 'mode' in one && one.mode === 'leader');
      return leaders.sort((a, b) => b.epoch - a.epoch)[0]?.member;
    };
    return eventually(search, { what: `${this.name} has a leader`, deadlineMs: 60_000 });
  }
}

/** Starts an ensemble that is stopped after the test file. Resolves when every member is serving. */
export async function startEnsemble(kind: EnsembleKind, options: EnsembleOptions = {}): Promise<Ensemble> {
  const { participants = 3, observers = 0 } = options;
  const votes = [
    ...Array(participants).fill('participant'),
    ...Array(observers).fill('observer'),
  ] as MemberSpec['votes'][];
  const specs = await Promise.all(votes.map(createMemberSpec));
  const network = options.network === 'breakable' ? await PeerNetwork.between(specs) : undefined;
  const directory = temporaryDirectory();
  const members = specs.map((spec) => {
    const hosts = resolveHosts(spec, { specs, network });
    const hostsFile = join(directory, `hosts-${spec.id}`);
    writeFileSync(hostsFile, [...hosts].map(([id, host]) => `${host} member-${id}\n`).join(''));
    return new EnsembleMember(spec, {
      name: `${kind.name} ${spec.id}`,
      port: spec.clientPort,
      options: {
        memberId: spec.id,
        config: buildConfig(spec, { specs, hosts, kind, options }),
        ...(options.tickMs === undefined ? {} : { tickMs: options.tickMs }),
      },
      command: (configFile) => kind.command(configFile, hostsFile),
    });
  });
  const ensemble = new Ensemble({ name: kind.name, members, network });
  await ensemble.start();
  return ensemble;
}

async function createMemberSpec(votes: MemberSpec['votes'], at: number): Promise<MemberSpec> {
  const [peer, election, clientPort] = await Promise.all([freePort(), freePort(), freePort()]);
  return { id: at + 1, votes, ports: [peer, election], clientPort };
}

/**
 * Returns the address at which a member reaches each member. Peers are reached through the proxies, if there are any.
 */
function resolveHosts(
  { id: from }: MemberSpec,
  { specs, network }: { readonly specs: readonly MemberSpec[]; readonly network: PeerNetwork | undefined },
): ReadonlyMap<number, string> {
  const findHost = (to: number) => (network === undefined || to === from ? '127.0.0.1' : addressOf({ from, to }));
  return new Map(specs.map(({ id }) => [id, findHost(id)]));
}

interface ConfigInput {
  readonly specs: readonly MemberSpec[];
  readonly hosts: ReadonlyMap<number, string>;
  readonly kind: EnsembleKind;
  readonly options: EnsembleOptions;
}

function buildConfig({ votes: own }: MemberSpec, { specs, hosts, kind, options }: ConfigInput): readonly string[] {
  const servers = specs.map(({ id, votes, ports, clientPort }) => {
    const host = kind.peersBy === 'name' ? `member-${id}` : hosts.get(id);
    return `server.${id}=${host}:${ports.join(':')}:${votes};127.0.0.1:${clientPort}`;
  });
  const observing = own === 'observer' ? ['peerType=observer'] : [];
  const limits = options.faults === 'none' ? ['initLimit=60', 'syncLimit=40'] : ['initLimit=20', 'syncLimit=5'];
  return [...limits, ...observing, ...servers, ...(options.config ?? [])];
}
