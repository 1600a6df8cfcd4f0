// The application process of one measurement. It starts a system, runs durable functions on it, and reports over IPC.
import { eachLimited } from '@reeve/base';
import { median } from '../median.ts';
import { ProcessGroup } from '../workloads/process-group.ts';
import type { ApplicationRequest, DurableFigures } from './compare.ts';
import { IN_FLIGHT, SYSTEMS } from './systems.ts';

const STEPS = 3;

// Exiting kills the servers and deletes their data.
for (const event of ['SIGINT', 'SIGTERM', 'disconnect']) process.once(event, () => process.exit(1));
const { system, directory, functions } = JSON.parse(process.argv[2] ?? '') as ApplicationRequest;
const flow = await SYSTEMS[system].start(new ProcessGroup(), directory);

async function timeFlow(steps: number): Promise<number> {
  const startedMs = performance.now();
  const result = await flow(steps);
  if (result !== steps) throw new RangeError(`A function of ${steps} steps returned ${result}`);
  return performance.now() - startedMs;
}

async function measureRate(length: number): Promise<number> {
  const startedMs = performance.now();
  await eachLimited(
    Array.from({ length }, () => STEPS),
    IN_FLIGHT,
    async (steps) => void (await timeFlow(steps)),
  );
  return (length / (performance.now() - startedMs)) * 1_000;
}

await measureRate(Math.ceil(functions / 3));
const rate = await measureRate(functions);
const consecutive = Math.ceil(functions / 6);
const steps = (consecutive / (await timeFlow(consecutive))) * 1_000;
const tookMs: number[] = [];
while (tookMs.length < functions / 30) tookMs.push(await timeFlow(STEPS));
process.send?.({ functions: rate, steps, latency: median(tookMs) } satisfies DurableFigures, () => process.exit(0));
