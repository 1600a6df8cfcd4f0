import type { Side } from './side.ts';

/** The session timeout of the instance that is killed. */
export const VICTIM_SESSION_MS = 4_000;

const VIEWS = 10;

/** Returns the milliseconds from killing a registered instance until all watchers have seen it disappear. */
export async function afterKill(side: Side, path: string): Promise<number> {
  const victim = await side.client(VICTIM_SESSION_MS);
  const observer = await side.client(VICTIM_SESSION_MS);
  await victim.ask({ what: 'register', path });
  await observer.ask({ what: 'watch', path, views: VIEWS });
  const gone = observer.ask({ what: 'gone', path });
  const killedMs = Date.now();
  await victim.kill();
  const tookMs = Number(await gone) - killedMs;
  await observer.kill();
  return tookMs;
}
