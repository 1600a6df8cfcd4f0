import { createHash, randomBytes } from 'node:crypto';
import { codeOf, ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import { ReeveError } from '../reeve-error.ts';
import { seal, unseal } from './seal.ts';
import type { TokenGrant } from './token-options.ts';
import { formatToken, splitToken } from './token-text.ts';

const SECRET_BYTES = 32;

/** The content of a task token. */
export interface TokenClaims extends TokenGrant {
  readonly taskId: TaskId;
  /** Tells the task from a later one with the same id. Retries and restarts keep it. */
  readonly submittedAt: number;
  readonly expiresAt: number;
  /** The hash of the API key that has created it. Absent if a client of the coordinators has. */
  readonly keyHash?: string;
}

export function sealToken(key: Buffer, { taskId, ...claims }: TokenClaims): string {
  return formatToken(taskId, seal(key, claims, taskId));
}

/** Returns undefined unless the token was sealed with this key. It may have expired. */
export function openToken(key: Buffer, token: string): TokenClaims | undefined {
  const parts = splitToken(token);
  const claims = parts && unseal<Omit<TokenClaims, 'taskId'>>(key, parts.sealed, parts.taskId);
  return parts && claims && { ...claims, taskId: parts.taskId };
}

/** Returns the key of a namespace's task tokens, and creates it if it is missing. */
export function readTokenKey({ connection, layout }: Session, options?: CallOptions): Promise<Buffer> {
  return connection.run(async (client, request) => {
    const secret = await readSecret(client, `${layout.root}/task-token-key`, request);
    return createHash('sha256').update(secret).digest();
  }, options);
}

async function readSecret(client: Coordination, path: string, request: RequestOptions): Promise<Buffer> {
  const found = await client.getData(path, request).catch(ignoreCodes('no_node'));
  if (found === undefined) {
    await client.create(path, randomBytes(SECRET_BYTES), request).catch((error: unknown) => {
      if (codeOf(error) === 'node_exists') return;
      if (codeOf(error) !== 'no_auth') throw error;
      const advice = 'Start a console with the operator role, which creates it.';
      throw new ReeveError({ code: 'refused', reason: 'no_auth', advice }, 'The key of task tokens is missing.');
    });
  }
  const { data } = found ?? (await client.getData(path, request));
  if (data !== null && data.length >= SECRET_BYTES) return data;
  const advice = 'Delete that znode, and Reeve creates a new key.';
  throw new ReeveError({ code: 'refused', reason: 'unreadable', advice }, `The key in ${path} is too short.`);
}
