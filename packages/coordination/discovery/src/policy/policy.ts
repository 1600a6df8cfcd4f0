import type { ServiceInstance } from '../instance/service-instance.ts';

/** An instance that can be picked. */
export interface Candidate {
  readonly instance: ServiceInstance;
  /** This caller's calls in flight to the instance. */
  readonly inFlight: number;
}

/** Per-call input to a policy. */
export interface Query {
  /** The affinity key. `ConsistentHash` routes calls with the same key to the same instance. */
  readonly key?: string | undefined;
}

/** A load-balancing policy. */
export interface Policy {
  /** Returns one of the candidates, or `undefined` if there are none. */
  choose(candidates: readonly Candidate[], query: Query): Candidate | undefined;
}

/** Returns a candidate's load per weight: its reported load, the caller's calls in flight, and the new call. */
export function loadPerWeight({ instance, inFlight }: Candidate): number {
  return ((instance.load ?? 0) + inFlight + 1) / instance.weight;
}
