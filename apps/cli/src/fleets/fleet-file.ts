import { dirname, isAbsolute, posix, resolve } from 'node:path';
import { quote, usageError } from '@reeve/command/cli-error';
import { durationField, memoryField, type Parsed, readAs } from '@reeve/command/input/task-object';
import { readYaml, textBelow } from '@reeve/command/input/yaml';
import { type FleetSpec, PINNED_DEFAULT } from '@reeve/fleets';
import { hasStrayBlank, isQueueName, QUEUE_NAME_RULE } from '@reeve/tasks';
import { omitZeros, parseGivenResources, RESOURCES_MAX } from '@reeve/tasks/resources';
import * as z from 'zod';

export interface FleetFile {
  readonly name: string;
  readonly spec: FleetSpec;
  /** The local directory or archive to upload. Absent if the release is given by digest or URL. */
  readonly ships?: string;
  /** The likely secrets that `ships` may contain, in gitignore syntax. */
  readonly allowSecrets?: readonly string[];
}

const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,39}$/;
const HEALTHY_MS = 10_000;
const DEADLINE_MS = 300_000;
const EXAMPLE = `fleet: images
release: ./dist
handlers: [handlers.js]
count: 2`;

const count = z.int().min(0).max(10_000);
const text = z.string().min(1);
const list = z.union([text.transform((one) => [one]), z.array(text)]);
const texts = z.record(z.string(), z.string());
const queue = z.string().refine(isQueueName, `expected a queue name of ${QUEUE_NAME_RULE}`);
const share = z
  .union(
    [z.number().min(0).max(1), z.string().regex(/^(\d{1,2}|100) ?%$/, 'expected a percentage such as 50%')],
    'expected a percentage such as 50%',
  )
  .transform((value) => (typeof value === 'number' ? value : Number.parseInt(value, 10) / 100));
const secret = z.strictObject({
  file: text.refine(isAbsolute, 'expected an absolute path on the hosts, such as /etc/reeve/token'),
});
const DIGEST = /^(?:sha256:)?([0-9a-f]{64})$/i;

const resourcesField = z.unknown().transform((input, context) => {
  const parsed = parseGivenResources(input, RESOURCES_MAX);
  if ('value' in parsed) return omitZeros(parsed.value);
  context.issues.push({ code: 'custom', message: parsed.problem, input });
  return z.NEVER;
});

const fleet = z.strictObject({
  fleet: z.string().regex(NAME, 'expected 1 to 40 of A-Z a-z 0-9 . _ -, starting with a letter or digit'),
  release: text.optional(),
  allowSecrets: list.optional(),
  sha256: z.string().regex(DIGEST, 'expected a SHA-256 of 64 hexadecimal digits').optional(),
  handlers: list.optional(),
  offers: list.optional(),
  check: text.optional(),
  commands: z.boolean().optional(),
  count: count.optional(),
  perHost: count.optional(),
  hosts: z.record(z.string(), list).optional(),
  slots: z.int().min(1).max(10_000).optional(),
  concurrency: z.int().min(1).max(10_000).optional(),
  queues: z
    .union([queue.transform((one) => [one]), z.array(queue).min(1)], `expected a queue name of ${QUEUE_NAME_RULE}`)
    .optional(),
  labels: texts
    .refine(
      (labels) => !Object.entries(labels).flat().some(hasStrayBlank),
      'a label must not start or end with a blank',
    )
    .optional(),
  env: texts.optional(),
  secrets: z.record(z.string(), secret).optional(),
  memoryMb: memoryField.pipe(z.int().min(16)).optional(),
  resources: resourcesField.optional(),
  roll: z
    .strictObject({
      parallel: z.int().min(1).optional(),
      surge: count.optional(),
      healthyMs: durationField.optional(),
      deadlineMs: durationField.optional(),
      onFailure: z.enum(['back', 'stop']).optional(),
      failuresMax: share.optional(),
      watchMs: durationField.optional(),
      checkRelease: z.boolean().optional(),
    })
    .optional(),
  pinned: z
    .strictObject({ workers: z.int().min(0).max(100).optional(), releasesMax: z.int().min(1).max(50).optional() })
    .optional(),
  stop: z.strictObject({ drainMs: durationField.optional() }).optional(),
  scale: z.strictObject({ min: count, max: count, clearWithinMs: durationField.optional() }).optional(),
});

type Raw = z.infer<typeof fleet>;

/** Parses the fleets in a YAML or JSON file. @throws CliError `usage` */
export function readFleets(content: string, file: string): readonly FleetFile[] {
  const read = readYaml(content, { classify: textBelow('env', 'labels', 'hosts') });
  const found =
    'problem' in read
      ? read
      : parseFleets(
          read.value.filter((value) => value !== null),
          file,
        );
  if ('problem' in found) throw usageError(`${file} ${found.problem}`, `Example:\n${EXAMPLE}`);
  return found.value;
}

function parseFleets(documents: readonly unknown[], file: string): Parsed<readonly FleetFile[]> {
  if (documents.length === 0) return { problem: 'defines no fleet' };
  const fleets: FleetFile[] = [];
  for (const document of documents) {
    const raw = readAs(fleet, document);
    if ('problem' in raw) return raw;
    const problem = findConflict(raw.value);
    if (problem !== undefined) return { problem };
    fleets.push(toFleetFile(raw.value, dirname(resolve(file))));
  }
  const names = fleets.map(({ name }) => name);
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  return twice === undefined ? { value: fleets } : { problem: `defines fleet ${twice} twice` };
}

function findConflict(raw: Raw): string | undefined {
  return findSizeConflict(raw) ?? findReleaseConflict(raw) ?? findRollConflict(raw);
}

function findRollConflict({ roll = {}, handlers = [] }: Raw): string | undefined {
  if (roll.watchMs !== undefined && roll.failuresMax === undefined)
    return 'sets "roll.watchMs" without "roll.failuresMax", which it extends';
  return roll.checkRelease === true && handlers.length === 0
    ? 'sets "roll.checkRelease" without "handlers" to check'
    : undefined;
}

function findReleaseConflict({
  handlers = [],
  check,
  commands,
  release,
  sha256,
  allowSecrets,
}: Raw): string | undefined {
  if (handlers.length === 0 && commands !== true) return 'has nothing to run: set "handlers" or "commands: true"';
  if (handlers.length === 0 && check !== undefined)
    return 'sets "check" without "handlers"; the check must be a handler';
  if (allowSecrets !== undefined && !isLocal(release)) return 'sets "allowSecrets" without a local "release" to upload';
  if (isUrl(release) && sha256 === undefined) return 'has a release URL but no "sha256" to verify it';
  if (release?.startsWith('sha256:') === true && !DIGEST.test(release))
    return `has an invalid release digest ${quote(release)}: expected 64 hexadecimal digits`;
  const outside = release === undefined ? undefined : handlers.find((file) => !isInside(file));
  return outside === undefined ? undefined : `lists handler file ${outside}, which is outside the release`;
}

function isInside(file: string): boolean {
  return !isAbsolute(file) && !posix.normalize(file).startsWith('../');
}

function findSizeConflict({
  count: all,
  perHost,
  scale,
  slots,
  concurrency,
  roll: { healthyMs = HEALTHY_MS, deadlineMs = DEADLINE_MS } = {},
}: Raw): string | undefined {
  if (all !== undefined && perHost !== undefined) return 'sets both "count" and "perHost"; choose one';
  if (slots !== undefined && concurrency !== undefined) return 'sets both "slots" and "concurrency"; choose one';
  if (scale !== undefined && perHost !== undefined) return 'sets both "scale" and "perHost"; choose one';
  if (scale !== undefined && scale.min > scale.max) return 'sets "scale.min" higher than "scale.max"';
  if (healthyMs >= deadlineMs) return 'must set "roll.healthyMs" lower than "roll.deadlineMs"';
  return undefined;
}

function toFleetFile(raw: Raw, directory: string): FleetFile {
  const { release, handlers = [], scale, allowSecrets } = raw;
  const digest = DIGEST.exec(raw.sha256 ?? release ?? '')?.[1]?.toLowerCase();
  const ships = isLocal(release) ? resolve(directory, release) : undefined;
  const spec: FleetSpec = {
    ...(digest !== undefined && { release: digest }),
    ...(release !== undefined && isUrl(release) && { url: release }),
    // Without a release, handlers are absolute paths on each host.
    handlers: release === undefined ? handlers.map((file) => resolve(directory, file)) : handlers,
    offers: raw.offers ?? [],
    ...(raw.check !== undefined && { check: raw.check }),
    commands: raw.commands === true ? 'allowed' : 'refused',
    count: raw.perHost ?? raw.count ?? scale?.min ?? 1,
    per: raw.perHost === undefined ? 'fleet' : 'host',
    hosts: raw.hosts ?? {},
    slots: raw.concurrency ?? raw.slots ?? 4,
    ...(raw.concurrency !== undefined && { processes: 'shared' }),
    queues: raw.queues ?? ['default'],
    labels: raw.labels ?? {},
    env: raw.env ?? {},
    secrets: Object.fromEntries(Object.entries(raw.secrets ?? {}).map(([name, { file }]) => [name, file])),
    memoryMb: raw.memoryMb ?? 0,
    ...(raw.resources && Object.keys(raw.resources).length > 0 && { resources: raw.resources }),
    drainMs: Math.max(1, raw.stop?.drainMs ?? 600_000),
    roll: toRollRule(raw),
    ...(raw.pinned && {
      pinned: {
        workers: raw.pinned.workers ?? PINNED_DEFAULT.workers,
        releasesMax: raw.pinned.releasesMax ?? PINNED_DEFAULT.releasesMax,
      },
    }),
    ...(scale && {
      scale: { min: scale.min, max: scale.max, clearWithinMs: Math.max(1, scale.clearWithinMs ?? 60_000) },
    }),
  };
  return { name: raw.fleet, spec, ...(ships !== undefined && { ships }), ...(allowSecrets && { allowSecrets }) };
}

function toRollRule({ roll = {} }: Raw): FleetSpec['roll'] {
  const { parallel = 1, surge = 1, healthyMs = HEALTHY_MS, deadlineMs = DEADLINE_MS, onFailure = 'back' } = roll;
  const { failuresMax, watchMs, checkRelease } = roll;
  return {
    parallel,
    surge,
    healthyMs,
    deadlineMs,
    onFailure,
    ...(failuresMax !== undefined && { failuresMax }),
    ...(watchMs !== undefined && { watchMs }),
    ...(checkRelease && { checkRelease }),
  };
}

function isLocal(release: string | undefined): release is string {
  return release !== undefined && !isUrl(release) && !DIGEST.test(release);
}

function isUrl(release: string | undefined): boolean {
  return release !== undefined && /^https?:\/\//.test(release);
}
