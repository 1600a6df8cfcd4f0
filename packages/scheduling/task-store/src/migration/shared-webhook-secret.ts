import { ignoreCodes, tryParseJson } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';

/**
 * Reads the secret with which version 1 signed the webhooks of all endpoints. Only operators can read it, so the process
 * that creates the key of a namespace carries it over, and not the primary.
 */
export async function readSharedWebhookSecret(
  client: Coordination,
  folder: string,
  options?: RequestOptions,
): Promise<string | undefined> {
  const stored = await client.getData(`${folder}/secret`, options).catch(ignoreCodes('no_node'));
  const { secret } = Object(tryParseJson(stored?.data ?? null));
  return typeof secret === 'string' ? secret : undefined;
}
