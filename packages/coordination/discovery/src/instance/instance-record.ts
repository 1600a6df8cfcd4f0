import { jsonProblem } from '@reeve/base';
import * as z from 'zod';
import { instanceFields as fields } from './instance-fields.ts';
import { SERVICE_TYPES, type ServiceInstance } from './service-instance.ts';
import { formatUriSpec, parseUriSpec } from './uri-spec.ts';

/** Reeve's extra fields, stored under a property that Curator ignores. */
const reeveFields = z.looseObject({
  state: z.enum(['up', 'draining', 'down']).optional(),
  weight: fields.weight.optional(),
  load: fields.load.optional(),
  labels: fields.labels.optional(),
});

/**
 * The format of Curator 5.4's `JsonInstanceSerializer`. It writes `null` for missing values, and may omit `enabled`.
 */
const record = z.looseObject({
  address: fields.address,
  port: fields.port.nullish(),
  sslPort: fields.port.nullish(),
  payload: z.unknown().optional(),
  registrationTimeUTC: z.number().default(0),
  serviceType: z.enum(SERVICE_TYPES).default('DYNAMIC'),
  uriSpec: z.object({ parts: z.array(z.object({ value: z.string(), variable: z.boolean() })) }).nullish(),
  enabled: z.boolean().default(true),
  reeve: reeveFields.nullish(),
});

/** The result of decoding an instance znode: the instance, or why the data is invalid. */
export type ReadRecord =
  { readonly ok: true; readonly instance: ServiceInstance } | { readonly ok: false; readonly reason: string };

/** Encodes an instance in Curator's format. An instance that is not `up` is disabled for Curator clients too. */
export function encodeInstance(instance: ServiceInstance): Buffer {
  const { service, state, uriSpec } = instance;
  const reeve = toReeveFields(instance);
  const value = {
    name: service,
    id: instance.id,
    address: instance.address,
    port: instance.port ?? null,
    sslPort: instance.sslPort ?? null,
    payload: instance.metadata ?? null,
    registrationTimeUTC: instance.registeredAt,
    serviceType: instance.serviceType,
    uriSpec: uriSpec === undefined ? null : { parts: parseUriSpec(uriSpec) },
    // Omit the field when possible: versions before CURATOR-275 fail on it as an unknown property.
    ...(state !== 'up' && { enabled: false }),
    ...(Object.keys(reeve).length > 0 && { reeve }),
  };
  return Buffer.from(JSON.stringify(value));
}

function toReeveFields({ state, weight, load, labels }: ServiceInstance): z.infer<typeof reeveFields> {
  return {
    ...(state !== 'up' && { state }),
    ...(weight !== 1 && { weight }),
    ...(load !== undefined && { load }),
    ...(Object.keys(labels).length > 0 && { labels }),
  };
}

/** The service and instance id from a znode's path. They take precedence over the fields in its data. */
export interface RecordPlace {
  readonly service: string;
  readonly id: string;
}

/** Decodes the data of an instance znode. Never throws. */
export function decodeInstance({ service, id }: RecordPlace, data: Uint8Array): ReadRecord {
  if (data.length === 0) return { ok: false, reason: 'the znode is empty' };
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(data).toString());
  } catch (error) {
    return { ok: false, reason: `invalid JSON: ${jsonProblem(error)}` };
  }
  const read = record.safeParse(value);
  if (!read.success) return { ok: false, reason: formatIssue(read.error) };
  const { reeve, uriSpec, payload, enabled, ...stored } = read.data;
  const state = reeve?.state ?? 'up';
  const instance: ServiceInstance = {
    service,
    id,
    address: stored.address,
    port: stored.port ?? undefined,
    sslPort: stored.sslPort ?? undefined,
    metadata: payload ?? null,
    labels: reeve?.labels ?? {},
    weight: reeve?.weight ?? 1,
    load: reeve?.load,
    state: state === 'up' && !enabled ? 'down' : state,
    registeredAt: stored.registrationTimeUTC,
    uriSpec: uriSpec == null ? undefined : formatUriSpec(uriSpec.parts),
    serviceType: stored.serviceType,
  };
  return { ok: true, instance };
}

function formatIssue({ issues }: z.ZodError): string {
  const [first] = issues;
  const where = first === undefined || first.path.length === 0 ? 'the record' : first.path.join('.');
  return `${where}: ${first?.message ?? 'invalid instance'}`;
}
