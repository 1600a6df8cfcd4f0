import { type ConfigProblem, type ConfigWarning, missingKey } from '../config/config-error.ts';
import type { EnsembleConfig } from './ensemble-config.ts';
import { type EnsembleValues, ensembleKeys, ensembleRules } from './ensemble-keys.ts';
import { type MemberAddress, parseMemberAddress } from './member-address.ts';
import { type ConfigLine, lineProblems, ownId, type ReadText, type ServerLine, toMembers } from './server-lines.ts';

/** The parts of a parsed configuration that concern the ensemble. */
export interface EnsembleSource {
  readonly values: EnsembleValues & {
    readonly dataDir?: string;
    readonly clientPort?: number;
    readonly clientPortAddress?: string;
  };
  readonly servers: readonly ServerLine[];
  /** The `weight.N` and `group.N` lines. */
  readonly weights: readonly ConfigLine[];
  /** The version of the membership. */
  readonly version: number;
}

export interface EnsembleSettings {
  /** Undefined for a standalone server. */
  readonly ensemble: EnsembleConfig | undefined;
  /** The client address from this member's `server.N` line, if any. */
  readonly client: MemberAddress['client'];
  readonly problems: readonly ConfigProblem[];
  readonly warnings: readonly ConfigWarning[];
}

/** Validates and builds the ensemble settings. As in ZooKeeper, a single `server.N` line means standalone. */
export function ensembleSettings(source: EnsembleSource, read: ReadText): EnsembleSettings {
  const { values, servers } = source;
  const [first] = servers;
  const isStandalone = servers.length === 1 && values.standaloneEnabled !== 'no';
  if (first === undefined || isStandalone) {
    return { ensemble: undefined, client: first?.place.client, problems: [], warnings: [] };
  }
  const id = ownId(values.dataDir ?? '', servers, read);
  const own = servers.find((line) => line.id === id);
  const problems = [
    ...lineProblems(servers, values.standaloneEnabled === 'no' ? 'never' : 'allowed'),
    ...source.weights.map(weightProblem).filter((problem) => problem !== undefined),
    ...(typeof id === 'number' ? [] : [id]),
    ...clientPortProblems(source, own),
    ...storeProblems(values),
    ...unsupportedSecurityProblems(values),
  ];
  if (problems.length > 0 || own === undefined) {
    return { ensemble: undefined, client: undefined, problems, warnings: [] };
  }
  const rules = ensembleRules(values);
  return {
    ensemble: {
      ...rules,
      peerAddresses: [...rules.peerAddresses, ...servers.flatMap(additionalHosts)],
      id: own.id,
      membership: { version: source.version, members: toMembers(servers) },
    },
    client: own.place.client,
    problems,
    warnings: [...membershipWarnings(servers), ...roleWarnings(values, own)],
  };
}

/** Rejects hierarchical quorums. A weight of 1 is the default and is accepted. */
function weightProblem(line: ConfigLine): ConfigProblem | undefined {
  if (line.key.startsWith('weight.') && line.value === '1') return undefined;
  const allowed = 'weights and groups are not supported; remove this line';
  return { ...line, allowed };
}

function clientPortProblems({ values }: EnsembleSource, own: ServerLine | undefined): ConfigProblem[] {
  const { clientPort = 0 } = values;
  if (own?.place.client === undefined || clientPort === 0 || clientPort === own.place.client.port) return [];
  return [{ ...own, allowed: `its client port differs from clientPort=${clientPort}; make them equal or remove one` }];
}

function storeProblems(values: EnsembleValues): ConfigProblem[] {
  if (values.sslQuorum !== 'yes') return [];
  const needed = ['ssl.quorum.keyStore.location', 'ssl.quorum.trustStore.location'] as const;
  return needed
    .filter((name) => values[name] === undefined)
    .map((name) => missingKey(name, `required by sslQuorum=true; ${ensembleKeys[name].allowed}`));
}

/**
 * Rejects unsupported security features, because ignoring them would leave the ensemble less protected than intended.
 */
function unsupportedSecurityProblems(values: EnsembleValues): ConfigProblem[] {
  const unsupported = {
    'quorum.auth.enableSasl': 'authenticate members with reeve.ensembleSecretFile or sslQuorum instead',
    portUnification: 'the peer and election ports cannot mix TLS and plaintext',
  } as const;
  return Object.entries(unsupported)
    .filter(([name]) => values[name as keyof typeof unsupported] === 'yes')
    .map(([name, reason]) => ({ key: name, value: 'true', line: 0, allowed: `must be false: ${reason}` }));
}

/** The additional hosts of a multi-address line, which the member may connect from. */
function additionalHosts({ value }: ServerLine): string[] {
  const [, ...further] = value.replace(/;.*/, '').split('|');
  return further.flatMap((address) => parseMemberAddress(address)?.host ?? []);
}

function membershipWarnings(servers: readonly ServerLine[]): ConfigWarning[] {
  const { key, line } = servers.at(-1) ?? { key: '', line: 0 };
  const participants = servers.filter(({ place }) => place.role === 'participant').length;
  const several = servers.filter(({ value }) => value.includes('|'));
  const warnings = several.map((one) => ({
    key: one.key,
    line: one.line,
    message: `${one.key} has several addresses; only the first is used`,
  }));
  if (participants === 2) {
    warnings.push({ key, line, message: 'two participants tolerate no failure; use three to tolerate one' });
  } else if (participants % 2 === 0) {
    const message = `${participants} participants tolerate no more failures than ${participants - 1}; use an odd number`;
    warnings.push({ key, line, message });
  }
  return warnings;
}

function roleWarnings({ peerType }: EnsembleValues, own: ServerLine): ConfigWarning[] {
  const { role } = own.place;
  if (peerType === undefined || peerType === role) return [];
  const message = `ignoring peerType=${peerType} because ${own.key} specifies ${role}`;
  return [{ key: 'peerType', line: own.line, message }];
}
