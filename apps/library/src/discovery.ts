/** `reeve/discovery`: service registration and load balancing. */
export type * from '@reeve/discovery';
export {
  commandCheck,
  ConsistentHash,
  DiscoveryError,
  httpCheck,
  LeastLoad,
  Locality,
  Picker,
  Registration,
  RoundRobin,
  ServiceView,
  Sessions,
  tcpCheck,
  TwoChoices,
  uriOf,
  WeightedRandom,
} from '@reeve/discovery';
