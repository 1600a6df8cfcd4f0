import { runWorker } from 'reeve';
import { embed } from './embed.ts';

// Each slot makes one request at a time, for up to 100 tasks.
await runWorker({ handlers: { embed }, concurrency: 2, sessionTimeoutMs: 4_000 });
