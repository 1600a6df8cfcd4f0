import type { Coordination } from '@reeve/client';
import { FleetStore } from '@reeve/task-store/fleets';
import { ScheduleStore } from '@reeve/task-store/schedules';
import type { Layout } from '@reeve/tasks';
import type { PersonReport } from '../api/schemas/responses.ts';
import { hasName } from '../auth/users/person.ts';
import { NotifyStore } from '../notifications/notify-store.ts';

type Creations = Pick<PersonReport, 'schedules' | 'unattributed' | 'webhooks' | 'fleets'>;

/** Lists the things of a person that keep running without them. */
export async function readCreations(
  client: Coordination,
  layout: Layout,
  names: readonly string[],
): Promise<Creations> {
  const store = new ScheduleStore(client, layout);
  const [stored, targets, fleets] = await Promise.all([
    store.names().then((all) => store.read(all)),
    new NotifyStore(client, layout.root).targets(),
    new FleetStore(client, layout.root).fleets(),
  ]);
  const schedules = stored.flatMap((one) => (one === undefined ? [] : [one.schedule]));
  const summarize = ({ name, task }: (typeof schedules)[number]) => ({
    name,
    ...(task.notify !== undefined && { webhook: toHost(task.notify) }),
  });
  return {
    schedules: [],
    unattributed: schedules.filter(({ task }) => task.notify !== undefined).map(summarize),
    webhooks: targets
      .filter(({ createdBy = '' }) => hasName([createdBy], names))
      .map(({ name, url }) => ({ name, webhook: toHost(url) })),
    fleets: fleets
      .filter(({ record }) => hasName([record.revisions.at(-1)?.author ?? ''], names))
      .map(({ name }) => name),
  };
}

function toHost(url: string): string {
  return URL.parse(url)?.host ?? '';
}
