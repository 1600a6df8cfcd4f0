import { randomUUID } from 'node:crypto';
import { copyArgument } from '@reeve/base';
import * as z from 'zod';
import { invalidInstance } from '../discovery-error.ts';
import { instanceFields as fields } from './instance-fields.ts';
import { encodeInstance } from './instance-record.ts';
import type { ServiceInstance } from './service-instance.ts';
import { checkedName } from './service-paths.ts';

/** Maximum record size in bytes. Every client of the service caches the record. */
const RECORD_BYTES_MAX = 100 * 1024;

/** The fields that can be updated while an instance is registered. */
export interface ChangeableFields {
  /** Arbitrary application data, stored as Curator's `payload`. */
  readonly metadata?: Readonly<Record<string, unknown>> | undefined;
  /** Labels that clients can select on, such as `{ zone: 'a' }`. */
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** The load-balancing weight, greater than 0. Default: 1. */
  readonly weight?: number | undefined;
}

/** An instance to register. */
export interface NewInstance extends ChangeableFields {
  readonly service: string;
  /** Unique within the service. Default: a random UUID. */
  readonly id?: string | undefined;
  /** The host name or IP address that clients connect to. */
  readonly address: string;
  readonly port?: number | undefined;
  readonly sslPort?: number | undefined;
  /** A URI template in Curator's `UriSpec` syntax, such as `{scheme}://{address}:{port}/api`. */
  readonly uriSpec?: string | undefined;
}

const changeable = z.object({
  metadata: fields.metadata.optional(),
  labels: fields.labels.optional(),
  weight: fields.weight.optional(),
});

const schema = changeable.extend({
  address: fields.address,
  port: fields.port.optional(),
  sslPort: fields.port.optional(),
  uriSpec: z.string().optional(),
});

/**
 * Validates the input and creates an instance.
 *
 * @throws DiscoveryError `invalid_instance`
 */
export function newInstance(input: NewInstance, registeredAt: number): ServiceInstance {
  const { metadata = null, labels = {}, weight = 1, ...given } = copyArgument(validate(schema, input));
  const service = checkedName('service', input.service);
  const id = checkedName('instance', input.id ?? randomUUID());
  return checkSize({
    ...given,
    service,
    id,
    metadata,
    labels,
    weight,
    registeredAt,
    state: 'up',
    serviceType: 'DYNAMIC',
  });
}

/**
 * Returns a copy of the instance with the given fields replaced.
 *
 * @throws DiscoveryError `invalid_instance`
 */
export function changedInstance(instance: ServiceInstance, input: ChangeableFields): ServiceInstance {
  const given = Object.entries(copyArgument(validate(changeable, input))).filter(([, value]) => value !== undefined);
  return checkSize({ ...instance, ...Object.fromEntries(given) });
}

function checkSize(instance: ServiceInstance): ServiceInstance {
  const { length } = encodeInstance(instance);
  if (length <= RECORD_BYTES_MAX) return instance;
  throw invalidInstance(
    `The instance record is ${length} bytes, and the limit is ${RECORD_BYTES_MAX}. Reduce its metadata.`,
  );
}

function validate<T>(shape: z.ZodType<T>, input: unknown): T {
  const result = shape.safeParse(input);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  throw invalidInstance(`${issue?.path.join('.') ?? 'the instance'}: ${issue?.message ?? 'is invalid'}`);
}
