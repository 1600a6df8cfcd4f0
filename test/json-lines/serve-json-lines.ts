import { createInterface } from 'node:readline';

/** Serves `JsonLineProcess` requests from standard input. The process exits when its input closes. */
export async function serveJsonLines<T extends object>(perform: (request: T) => unknown): Promise<never> {
  const send = (line: object) => process.stdout.write(`${JSON.stringify(line)}\n`);
  const serve = async (request: T & { readonly id: number }) => {
    try {
      send({ id: request.id, answer: (await perform(request)) ?? null });
    } catch (error) {
      send({ id: request.id, error: error instanceof Error ? `${error.stack}` : String(error) });
    }
  };
  send({ ready: true });
  for await (const line of createInterface({ input: process.stdin })) void serve(JSON.parse(line));
  process.exit(0);
}
