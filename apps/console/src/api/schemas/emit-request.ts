import { optionSchemas } from '@reeve/sdk-core/options/option-schemas';
import * as z from 'zod';

const { tags, fairnessKey, sensitive, encryptionKeyId } = optionSchemas;

/** Mirrors the SDK's `EmitRequest`. The SDK validates the values. */
export const emitRequest = z
  .strictObject({
    event: z.string().describe('Name of the event.'),
    payload: z.unknown().optional().describe('Any JSON value, passed to each subscriber.'),
    id: z.string().optional().describe('Up to 256 characters. Repeating it for the same event creates no task.'),
    idFor: z
      .union([z.number(), z.string()])
      .optional()
      .describe('How long the id is remembered at least: a duration or milliseconds. Default: 24 hours.'),
    ...{ tags, fairnessKey, sensitive, encryptionKeyId },
  })
  .meta({ id: 'EmitRequest' });
