/** `reeve/discovery`: service registration and load balancing. */
export type * from '@reeve/discovery';
export {
  ConsistentHash,
  commandCheck,
  DiscoveryError,
  httpCheck,
  LeastLoad,
  Locality,
  Picker,
  Registration,
  RoundRobin,
  ServiceView,
  Sessions,
  TwoChoices,
  tcpCheck,
  uriOf,
  WeightedRandom,
} from '@reeve/discovery';
