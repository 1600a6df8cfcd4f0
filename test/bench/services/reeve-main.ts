import { type Client, connect } from '@reeve/client';
import { serveJsonLines } from '../../json-lines/serve-json-lines.ts';
import type { LoadRequest } from './load-request.ts';
import { loads } from './reeve-loads.ts';

/**
 * Reeve's client for the recipes benchmark: `reeve-main.js host:port sessionMs`. Runs the loads it receives on standard
 * input.
 */
const [servers = '', sessionMs] = process.argv.slice(2);
const opened: Promise<Client>[] = [];

/** Returns the first `many` sessions, opening more if needed. */
function sessions(many: number): Promise<readonly Client[]> {
  while (opened.length < many) {
    opened.push(connect({ servers, sessionTimeoutMs: Number(sessionMs), requestTimeoutMs: Number(sessionMs) }));
  }
  return Promise.all(opened.slice(0, many));
}

await sessions(1);
await serveJsonLines<LoadRequest & { readonly what: string }>((told) => {
  const load = loads[told.what];
  if (load === undefined) throw new RangeError(`nobody measures ${told.what}`);
  return load(sessions, told);
});
