import { connect } from '@reeve/client';
import { serveJsonLines } from '../../../json-lines/serve-json-lines.ts';
import type { Tool, ToolRequest } from './tool.ts';
import { openTool } from './tools.ts';

/**
 * Reeve's client process for the mixed-library tests: `main.js host:port sessionMs`. Requests look like `{"id": 1,
 * "tool": "a", "what": "acquire"}`. Each tool runs its requests in order.
 */
const [servers = '', sessionMs] = process.argv.slice(2);
const client = await connect({ servers, sessionTimeoutMs: Number(sessionMs) });
const tools = new Map<string, Tool>();
const busy = new Map<string, Promise<unknown>>();

async function perform(told: ToolRequest): Promise<unknown> {
  if (told.what !== 'open') return tools.get(told.tool)?.[told.what]?.(told);
  tools.set(told.tool, await openTool(client, told));
  return null;
}

await serveJsonLines<ToolRequest>((told) => {
  const before = busy.get(told.tool) ?? Promise.resolve();
  const done = before.catch(() => undefined).then(() => perform(told));
  busy.set(told.tool, done);
  return done;
});
