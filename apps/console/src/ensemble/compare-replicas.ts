import { tryParseJson } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { ClientTls } from '@reeve/client/tls';
import { z } from 'zod';
import { type ClientAddress, sendWord } from './query-member.ts';

const POLL_MS = 250;

const comparisonSchema = z.object({
  zxid: z.number(),
  members: z.array(
    z.object({
      id: z.number(),
      digest: z.string().optional(),
      isCopy: z.boolean(),
      verdict: z.enum(['agrees', 'differs', 'disputed', 'absent']),
    }),
  ),
});

/** The answer to the four-letter word `cmpr`. */
const answerSchema = z.object({
  isLeader: z.boolean(),
  epoch: z.number(),
  rounds: z.number(),
  result: comparisonSchema.extend({ round: z.number() }).optional(),
});

/** The digests of all members at one zxid. */
export type Comparison = z.infer<typeof comparisonSchema>;

export interface CompareOptions {
  readonly tls: ClientTls | undefined;
  readonly signal: AbortSignal;
}

/**
 * Makes a leader compare the replicas, and waits for the result. Returns `leader_changed` if it stops leading first.
 * Call it only for a leader with `canCompare`.
 *
 * @throws the abort reason of `signal`
 */
export async function compareReplicas(
  leader: ClientAddress,
  { tls, signal }: CompareOptions,
): Promise<Comparison | 'leader_changed'> {
  const first = parseAnswer(await sendWord('cmpr', leader, tls));
  for (let answer = first; answer?.isLeader && answer.epoch === first?.epoch;) {
    const { result } = answer;
    if (result !== undefined && result.round > first.rounds) return { zxid: result.zxid, members: result.members };
    await sleep(POLL_MS, { signal });
    answer = parseAnswer(await sendWord('cmpr', leader, tls));
  }
  return 'leader_changed';
}

/** A member without a leader answers with a sentence instead. */
function parseAnswer(text: string | undefined): z.infer<typeof answerSchema> | undefined {
  return answerSchema.safeParse(tryParseJson(Buffer.from(text ?? ''))).data;
}
