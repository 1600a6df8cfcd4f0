/** The coordinator server: a replica with sockets and storage. Start it with `createServer(config)`. */

export type { ClassifyWrite, GrowingWrite, MeasureSubtree } from '@reeve/replica';
export type { AuditRecord } from './audit-record.ts';
export {
  ADMIN_DEFAULTS,
  type AdminConfig,
  type CoordinatorConfig,
  coordinatorConfig,
  type GivenConfig,
  type MetricsConfig,
} from './config/config.ts';
export { ConfigError, type ConfigFacts, type ConfigProblem, type ConfigWarning } from './config/config-error.ts';
export {
  parseZooCfg,
  parseZooCfgFiles,
  type ZooCfg,
  type ZooCfgFiles,
  type ZooCfgOptions,
} from './config/zoo-cfg.ts';
export { type Coordinator, type CoordinatorOptions, createServer } from './coordinator.ts';
export { type MonitorValue, monitorLines } from './monitoring/monitor-value.ts';
export type { MemberInfo, ObserverReport } from './monitoring/quorum-report.ts';
export { type ConnectionReport, CoordinatorReport, type SizeReport } from './monitoring/report.ts';
export type { EnsembleConfig, PeerSecurityConfig, PeerTlsConfig } from './peers/ensemble-config.ts';
export type { LinkFacts } from './peers/link-traffic.ts';
export { type MemberAddress, parseMemberAddress } from './peers/member-address.ts';
export { requireClosed, STATISTICS_ONLY, STATISTICS_WORDS } from './security/access-policy.ts';
export {
  HANDSHAKE_DEFAULTS,
  type IdentityConfig,
  identityDefaults,
  type JaasConfig,
  type StoreConfig,
  type TlsConfig,
} from './security/security-config.ts';
export { SecurityError, type SecurityFacts } from './security/security-error.ts';
