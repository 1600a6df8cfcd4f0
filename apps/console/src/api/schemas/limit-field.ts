import * as z from 'zod';

const LIMIT_MAX = 1_000_000;
const RULE = `must be an integer from 0 to ${LIMIT_MAX}, or false`;

/** A concurrency limit, or `false` for none. */
export const limitField = z.union([z.int().min(0).max(LIMIT_MAX), z.literal(false)], RULE);
