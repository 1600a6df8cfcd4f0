import * as z from 'zod';

/** When somebody had a finished task run again, and who. */
export interface Retried {
  readonly at: number;
  readonly by?: string;
}

/** It stands beside the specification, in the same record: what was asked for is the same. */
const record = z.object({ retried: z.object({ at: z.number(), by: z.string().exactOptional() }) });

/** Who had a task run again last, as its record says; undefined when nobody had. */
export function decodeRetried(data: Uint8Array | null): Retried | undefined {
  return record.safeParse(jsonOf(data)).data?.retried;
}

/** The record of a task with who had it run again, in place of whoever had before. One that cannot be read stays as it is. */
export function withRetried(data: Buffer | null, retried: Retried | undefined): Buffer | null {
  const raw = jsonOf(data);
  if (raw === undefined) return data;
  const { retried: _, ...rest } = raw;
  return Buffer.from(JSON.stringify({ ...rest, ...(retried && { retried }) }));
}

function jsonOf(data: Uint8Array | null): Record<string, unknown> | undefined {
  try {
    const raw: unknown = JSON.parse(Buffer.from(data ?? []).toString());
    return typeof raw === 'object' && raw !== null && !Array.isArray(raw)
      ? (raw as Record<string, unknown>)
      : undefined;
  } catch {
    return undefined;
  }
}
