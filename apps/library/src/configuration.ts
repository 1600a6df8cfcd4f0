/** `reeve/configuration`: versioned configuration with live updates. */
export type * from '@reeve/configuration';
export { ConfigError, ConfigFollower, ConfigPublisher, ConfigRollouts } from '@reeve/configuration';
