import { buildOptionsCheck, CodedError } from '@reeve/base';

/** Structured details of a `DiscoveryError`. */
export interface DiscoveryFacts {
  /**
   * `invalid_instance`: the instance to register has an invalid field. `no_instance`: no instance is available.
   * `probe_failed`: a health check failed. `invalid_argument`: a constructor got an unknown option.
   */
  readonly code: 'invalid_argument' | 'invalid_instance' | 'no_instance' | 'probe_failed';
  readonly service?: string;
}

/** A registration, pick or health check failed. Sessions throw `RecipeError`, and requests `ClientError`. */
export class DiscoveryError extends CodedError<DiscoveryFacts> {}

export function invalidInstance(detail: string): DiscoveryError {
  return new DiscoveryError({ code: 'invalid_instance' }, detail);
}

export function probeFailed(reason: string, options?: ErrorOptions): DiscoveryError {
  return new DiscoveryError({ code: 'probe_failed' }, reason, options);
}

/** @throws DiscoveryError `invalid_argument` */
export const requireKnownOptions = buildOptionsCheck(
  (message) => new DiscoveryError({ code: 'invalid_argument' }, message),
);
