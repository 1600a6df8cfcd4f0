import { ignoreCodes, tryParseJson } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { readAll } from '@reeve/task-store';
import * as z from 'zod';
import type { HeldCertificate } from './expiring-certificates.ts';

/** Holds an ephemeral znode for each console that has an expiring certificate. */
export function toCertificatesFolder(root: string): string {
  return `${root}/console-certificates`;
}

/** Reads the expiring certificates of all consoles of a namespace. */
export async function readConsoleCertificates(
  client: Coordination,
  root: string,
  request: RequestOptions,
): Promise<readonly HeldCertificate[]> {
  const folder = toCertificatesFolder(root);
  const names = (await client.getChildren(folder, request).catch(ignoreCodes('no_node', 'no_auth'))) ?? [];
  if (names.length === 0) return [];
  const [text, time] = [z.string(), z.int().min(0).max(8e15)];
  const held = z.object({ holder: text, source: text, subject: text, expiresAt: time, warnAt: time });
  const record = z.object({ certificates: z.array(held) });
  const paths = names.map((name) => `${folder}/${name}`);
  return (await readAll(client, paths, request)).flatMap((found) =>
    'data' in found ? (record.safeParse(tryParseJson(found.data)).data?.certificates ?? []) : [],
  );
}
