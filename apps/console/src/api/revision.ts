import { createHmac } from 'node:crypto';
import { z } from 'zod';
import type { ConsoleState } from '../console-state.ts';
import { ApiError } from './api-error.ts';

/** The fields that a `PUT` replaces. */
const DEFINING = {
  schedule: [
    ...['cron', 'everyMs', 'phaseMs', 'timeZone', 'spreadMs', 'from', 'until', 'except', 'times'],
    ...['overlap', 'missed', 'lateMs', 'pauseAfterFailures', 'task'],
  ],
  rate: ['limit', 'periodMs', 'burst'],
};

const NOUNS = { schedule: 'schedule', rate: 'rate limit', fleet: 'fleet' } as const;

type Revision = string | number;

/** The `revision` field of a conditional change. */
export function revisionField(kind: keyof typeof DEFINING) {
  const rule = `Change only this \`revision\`, or with null only create. Otherwise the request fails with \`${kind}_changed\`.`;
  return z.string().nullable().exactOptional().describe(rule);
}

/** Identifies a definition. The hash has a key, because a plain one would confirm a guess of a masked value. */
export function toRevision(
  { secret }: Pick<ConsoleState, 'secret'>,
  kind: keyof typeof DEFINING,
  definition: object,
): string {
  const input = JSON.stringify([kind, ...DEFINING[kind].map((field) => Reflect.get(definition, field))]);
  return createHmac('sha256', secret).update(input).digest().toString('base64url', 0, 16);
}

/**
 * @param expected `null` if the request only creates, and `undefined` if it is unconditional
 * @throws ApiError `schedule_changed`, `rate_changed` or `fleet_changed`
 */
export function requireRevision(
  kind: keyof typeof NOUNS,
  expected: Revision | null | undefined,
  current: Revision | undefined,
): void {
  if (expected === undefined || expected === (current ?? null)) return;
  const [message, advice] =
    expected === null
      ? [`A ${NOUNS[kind]} with this name already exists.`, `Choose another name, or edit that ${NOUNS[kind]}.`]
      : [
          `The ${NOUNS[kind]} was ${current ? 'changed' : 'deleted'} in the meantime, so your change was not saved.`,
          `${current ? 'Open' : 'Create'} it again, and repeat your change.`,
        ];
  throw new ApiError({ code: `${kind}_changed`, advice }, message);
}
