import { createHash, randomBytes } from 'node:crypto';
import type { Logger } from '@reeve/base';
import { userName } from '@reeve/base/platform';
import { type ClassifyWrite, keyNameHashes, Replica, type ReplicaOptions, replicaDefaults } from '@reeve/replica';
import {
  type Disk,
  openStorage,
  type Recovered,
  type RecoverySink,
  readEpochs,
  readZxidFloor,
  STORAGE_DEFAULTS,
  type StorageSettings,
} from '@reeve/storage';
import { epochOf, type Membership, ZAB_DEFAULTS, type ZabOptions } from '@reeve/zab';
import { type AuditRecord, auditRecord } from './audit-record.ts';
import { openClientListeners } from './client-listeners.ts';
import { readDivergence, readStanding } from './comparison-files.ts';
import type { CoordinatorConfig } from './config/config.ts';
import type { DisputeCounter } from './ensemble-io.ts';
import { readLineage } from './lineage-file.ts';
import type { Ports } from './listener.ts';
import { Member } from './member.ts';
import type { CoordinatorReport } from './monitoring/report.ts';
import { StorageStatistics } from './monitoring/storage-statistics.ts';
import { formatMemberAddress, parseMemberAddress } from './peers/member-address.ts';
import type { Machine } from './pressure/machine.ts';
import { findRequiredSchemes } from './security/access-policy.ts';
import type { OwnerCredential } from './security/generated-secrets.ts';
import { ownerSaslServer, saslServer } from './security/sasl-users.ts';
import { firstSessionId, sessionPassword, sessionSecret } from './session-secret.ts';

// The core has no source of randomness, so seed the name hash here, before any tree exists. Clients must not know the
// seed.
keyNameHashes(randomBytes(4).readInt32LE());

const STANDALONE_MEMBERSHIP: Membership = { version: 0, members: [{ id: 1, role: 'participant', place: '' }] };

export interface MemberEnvironment {
  readonly logger: Logger;
  readonly disk: Disk;
  readonly machine: Machine;
  readonly classifyWrite: ClassifyWrite | undefined;
  readonly audit: ((record: AuditRecord) => void) | undefined;
  /** Restarts the member from disk. */
  readonly restart: () => void;
  readonly disputes: DisputeCounter;
  readonly owner: OwnerCredential | undefined;
}

export interface RunningMember {
  readonly ports: Ports;
  /** A summary of the state recovered at startup. */
  readonly recovered: Recovered;
  report(): CoordinatorReport;
  stop(): Promise<void>;
}

/**
 * Recovers the state from disk, then accepts members and clients.
 *
 * @throws StorageError, SecurityError or ListenError
 */
export async function runMember(
  config: CoordinatorConfig,
  { logger, disk, machine, classifyWrite, audit, restart, disputes, owner }: MemberEnvironment,
): Promise<RunningMember> {
  const addresses: string[] = [];
  const replica = new Replica({
    ...(await replicaOptions(config, logger)),
    ...(owner && { saslServer: ownerSaslServer(owner, addresses) }),
    classifyWrite,
    audit: audit === undefined ? 'off' : 'on',
  });
  const storageStatistics = new StorageStatistics({ syncWarnMs: config.syncWarnMs, logger });
  const user = userName();
  const member = new Member({
    config,
    replica,
    logger,
    storageStatistics,
    machine,
    audit: audit === undefined ? undefined : (note) => audit(auditRecord(note, user)),
    restart,
    disputes,
  });
  const settings: StorageSettings = {
    ...config,
    disk,
    logger,
    retry: STORAGE_DEFAULTS.retry,
    observer: storageStatistics,
  };
  const startedMs = performance.now();
  const { storage, recovered } = await openStorage(settings, recoverySink(replica), member);
  storageStatistics.loaded(recovered.entries, performance.now() - startedMs);
  if (!electsLeader(config)) replica.skipTo(readZxidFloor(config.dataDirectory) ?? 0);
  await member.start(storage);
  const listeners = await openClientListeners({ config, logger, member, onBound: (one) => addresses.push(one) });
  return {
    ports: member.ports,
    recovered,
    report: () => member.report(),
    stop() {
      listeners.close();
      return member.stop();
    },
  };
}

async function replicaOptions(config: CoordinatorConfig, logger: Logger): Promise<ReplicaOptions> {
  const { x509, x509SuperUser, sasl } = config.identity;
  return {
    ...replicaDefaults,
    x509,
    x509SuperUser,
    sasl,
    saslServer: await saslServer(config.identity, logger),
    requiredSchemes: findRequiredSchemes(config),
    tickMs: config.tickMs,
    sessionTimeoutMinMs: config.sessionTimeoutMsMin,
    sessionTimeoutMaxMs: config.sessionTimeoutMsMax,
    timeToLive: config.extendedTypes === 'enabled' ? 'accepted' : 'refused',
    superDigest: config.superDigest,
    quotas: config.quotas,
    accessLists: config.accessLists,
    requireAclAt: config.requireAclAt,
    // A standalone server cannot be reconfigured, even with `reconfigEnabled`.
    reconfiguration:
      config.ensemble !== undefined && config.reconfiguration === 'unimplemented' ? 'offered' : config.reconfiguration,
    writesMax: config.writesMax,
    requestsMax: config.requestsMax ?? replicaDefaults.requestsMax,
    containerNeverUsedMs: config.containerNeverUsedMs,
    containerCheckIntervalMs: config.reapIntervalMs,
    zab: zabOptions(config, logger),
    divergedZxid: config.ensemble === undefined ? undefined : readDivergence(config.dataDirectory),
    standing: readStanding(config.dataDirectory),
    readPlace,
    leaderServes: config.ensemble?.leaderServes ?? 'clients',
    readOnlyMode: config.ensemble?.readOnlyMode ?? 'disabled',
    firstSessionId: firstSessionId(Date.now(), config.ensemble?.id ?? 0),
    sessionSecret: await sessionSecret(config.dataDirectory),
    sessionPassword: (session, secret) => sessionPassword(secret, session),
    digest: (credentials) => createHash(config.digestAlgorithm).update(credentials).digest('base64'),
  };
}

const readPlace: ReplicaOptions['readPlace'] = (text) => {
  const place = parseMemberAddress(text);
  return place && { role: place.role, place: formatMemberAddress(place) };
};

/** A standalone server is an ensemble of one. It elects itself and stores no epochs. */
function zabOptions({ dataDirectory, ensemble, tickMs }: CoordinatorConfig, logger: Logger): ZabOptions {
  if (ensemble === undefined) return { ...ZAB_DEFAULTS, id: 1, membership: STANDALONE_MEMBERSHIP, epochs: undefined };
  const { id, membership, initTimeoutMs, syncTimeoutMs, leaderTimeoutMs } = ensemble;
  const pingIntervalMs = Math.min(tickMs / 2, ZAB_DEFAULTS.pingIntervalMs);
  return {
    ...ZAB_DEFAULTS,
    id,
    membership,
    epochs: readEpochs(dataDirectory),
    epochFloor: electsLeader({ ensemble }) ? epochOf(readZxidFloor(dataDirectory) ?? 0) : undefined,
    lineage: readLineage(dataDirectory, logger),
    tag: randomBytes(4).readInt32LE(),
    initTimeoutMs,
    syncTimeoutMs,
    leaderTimeoutMs,
    pingIntervalMs,
  };
}

function electsLeader({ ensemble }: Pick<CoordinatorConfig, 'ensemble'>): boolean {
  return ensemble !== undefined && ensemble.membership.members.length > 1;
}

function recoverySink(replica: Replica): RecoverySink {
  return {
    async snapshot(_zxid, slices) {
      const loader = replica.restore();
      try {
        for await (const slice of slices) loader.take(slice);
        loader.finish();
      } finally {
        loader.close();
      }
    },
    entries(entries) {
      for (const entry of entries) replica.replay(entry);
    },
  };
}
