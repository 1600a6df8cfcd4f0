import { connect } from '@reeve/client';
import { serveJsonLines } from '../../../json-lines/serve-json-lines.ts';
import type { JsonRequest, Tool } from './tool.ts';
import { openTool } from './tools.ts';

/**
 * Reeve's own recipes as one of a mixed company: `main.js host:port sessionMs`. It is told what to do with which tool,
 * `{"id": 1, "tool": "a", "what": "acquire"}`. What one tool is told, it does one after the other.
 */
const [servers = '', sessionMs] = process.argv.slice(2);
const client = await connect({ servers, sessionTimeoutMs: Number(sessionMs) });
const tools = new Map<string, Tool>();
const busy = new Map<string, Promise<unknown>>();

async function perform(told: JsonRequest): Promise<unknown> {
  if (told.what !== 'open') return tools.get(told.tool)?.[told.what]?.(told);
  tools.set(told.tool, await openTool(client, told));
  return null;
}

await serveJsonLines<JsonRequest>((told) => {
  const before = busy.get(told.tool) ?? Promise.resolve();
  const done = before.catch(() => undefined).then(() => perform(told));
  busy.set(told.tool, done);
  return done;
});
