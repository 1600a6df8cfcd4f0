import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { formatClock } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import {
  endpointOf,
  type ServiceInstance,
  type ServicesEvent,
  ServicesView,
  ServiceView,
  type ViewEvent,
} from '@reeve/discovery';
import { paintInstance } from './list.ts';
import { servicesRoot, withSessions } from './sessions.ts';

export async function watchService(context: Context, service: string | undefined): Promise<ExitCode> {
  const root = servicesRoot(context.settings);
  return withSessions(context, async (sessions) => {
    const view =
      service === undefined ? new ServicesView(sessions, { root }) : new ServiceView(sessions, { root, service });
    await showEvents(context, view);
    return context.output.gone.aborted ? EXIT_CODES.ok : EXIT_CODES.interrupted;
  });
}

type WatchEvent = ViewEvent | ServicesEvent;

async function showEvents({ output, signal }: Context, view: ServiceView | ServicesView): Promise<void> {
  // Subscribe before starting, so that the initial instances are printed.
  const events: AsyncIterator<WatchEvent, undefined> = view.events[Symbol.asyncIterator]();
  signal.addEventListener('abort', () => view.stop(), { once: true });
  await view.start({ signal });
  for (let next = await events.next(); next.done !== true; next = await events.next()) {
    await showEvent(output, next.value);
    if (next.value.kind === 'lost') throw next.value.cause;
  }
  await view.stop();
}

async function showEvent(output: Output, event: WatchEvent): Promise<void> {
  const at = Date.now();
  const words = () => ('service' in event ? `${event.kind.padEnd(8)}  ${event.service}` : formatEvent(event, output));
  await output.show({ ...event, at }, () => `${formatClock(at)}  ${words()}`);
}

function formatEvent(event: ViewEvent, output: Output): string {
  const { colors } = output;
  switch (event.kind) {
    case 'appeared':
    case 'returned':
      return `${colors.green(event.kind.padEnd(8))}  ${describe(event.instance, output)}`;
    case 'changed':
      return `${'changed'.padEnd(8)}  ${describe(event.instance, output)}`;
    case 'gone':
      return `${colors.red('gone'.padEnd(8))}  ${endpointOf(event.instance)}  ${event.instance.id}`;
    case 'broken':
      return `${colors.red('broken'.padEnd(8))}  ${event.id}: ${event.reason}`;
    case 'ready':
      return colors.dim('connected');
    case 'stale':
      return colors.yellow('disconnected; changes will be reported after reconnecting');
    case 'lost':
      return colors.red('lost');
  }
}

function describe(instance: ServiceInstance, { colors }: Output): string {
  const { state, weight, load, id } = instance;
  const more = [weight === 1 ? [] : [`weight ${weight}`], load === undefined ? [] : [`load ${load}`]].flat();
  return [endpointOf(instance), id, paintInstance(state, colors)(state), ...more].join('  ');
}
