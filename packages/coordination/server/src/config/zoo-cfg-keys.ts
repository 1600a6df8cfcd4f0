import { validatePath } from '@reeve/wire';
import { ensembleKeys } from '../peers/ensemble-keys.ts';
import { securityKeys } from '../security/security-keys.ts';
import { choice, integer, key, list, oneOf, ownAddress, text, trueOrFalse } from './key-spec.ts';
import { operatorKeys } from './operator-keys.ts';
import { throttleKeys } from './throttle-keys.ts';

/** The allowed range of the log segment size. */
export const SEGMENT_KILOBYTES = { min: 64, max: 1024 * 1024 } as const;

/** Maps Java's names of digest algorithms to OpenSSL's. */
const DIGEST_ALGORITHMS = {
  MD5: 'md5',
  SHA1: 'sha1',
  'SHA-1': 'sha1',
  'SHA-224': 'sha224',
  'SHA-256': 'sha256',
  'SHA-384': 'sha384',
  'SHA-512': 'sha512',
  'SHA3-224': 'sha3-224',
  'SHA3-256': 'sha3-256',
  'SHA3-384': 'sha3-384',
  'SHA3-512': 'sha3-512',
} as const;

type DigestName = keyof typeof DIGEST_ALGORITHMS;

const digestAlgorithm = key(
  (name) =>
    Object.hasOwn(DIGEST_ALGORITHMS, name.toUpperCase())
      ? DIGEST_ALGORITHMS[name.toUpperCase() as DigestName]
      : undefined,
  `must be one of ${Object.keys(DIGEST_ALGORITHMS).join(', ')}`,
);
const skipAcl = {
  ...choice('yes', 'no'),
  remark: (answer: 'yes' | 'no') => (answer === 'yes' ? 'ACLs are disabled: every client has full access' : undefined),
};

/** The zoo.cfg keys that Reeve implements. */
export const supportedKeys = {
  dataDir: text('must be the directory for snapshots and the transaction log'),
  dataLogDir: text('must be the directory for the transaction log'),
  clientPort: integer('', 0, 65_535),
  clientPortAddress: ownAddress,
  tickTime: integer('milliseconds', 1),
  minSessionTimeout: integer('milliseconds', -1),
  maxSessionTimeout: integer('milliseconds', -1),
  maxClientCnxns: integer('connections (0: no limit)', 0),
  maxCnxns: integer('connections (0: no limit)', 0),
  snapCount: integer('log entries', 2),
  preAllocSize: integer('kilobytes', SEGMENT_KILOBYTES.min, SEGMENT_KILOBYTES.max),
  '4lw.commands.whitelist': list('must be a comma-separated list of four-letter words, or *'),
  extendedTypesEnabled: trueOrFalse,
  forceSync: choice('yes', 'no'),
  'jute.maxbuffer': integer('bytes', 1024, 0x7fffffff),
  'DigestAuthenticationProvider.superDigest': text('must be user:base64(sha1(user:password))'),
  'DigestAuthenticationProvider.digestAlg': digestAlgorithm,
  'DigestAuthenticationProvider.enabled': oneOf(['true'], 'must be true: digest authentication cannot be disabled'),
  'znode.container.checkIntervalMs': integer('milliseconds', 1),
  'znode.container.maxNeverUsedIntervalMs': integer('milliseconds (0: forever)', 0),
  txnLogSizeLimitInKb: integer('kilobytes (-1: the default)', -1),
  memoryLimitInMb: integer('megabytes', 64),
  diskReserveInMb: integer('megabytes (0: no reserve)', 0),
  enforceQuota: trueOrFalse,
  skipACL: skipAcl,
  'reeve.requireAclAt': key(
    (path) => (validatePath(path) === undefined ? path : undefined),
    'must be the path of a znode, such as /reeve',
  ),
  reconfigEnabled: trueOrFalse,
  ...throttleKeys,
  ...operatorKeys,
  ...securityKeys,
  ...ensembleKeys,
} as const;

export type SupportedKey = keyof typeof supportedKeys;
