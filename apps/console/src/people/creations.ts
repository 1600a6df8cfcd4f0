import type { Coordination } from '@reeve/client';
import { FleetStore } from '@reeve/task-store/fleets';
import { ScheduleStore } from '@reeve/task-store/schedules';
import type { Layout } from '@reeve/tasks';
import type { PersonReport } from '../api/schemas/responses.ts';
import { hasName, type Person } from '../auth/users/person.ts';
import { NotifyStore } from '../notifications/notify-store.ts';

type Creations = Pick<PersonReport, 'schedules' | 'unattributed' | 'webhooks' | 'fleets'>;

/**
 * Lists the things of a person that keep running without them. Webhooks and fleets record only user@host, so the
 * person's keys, links and schedules supply that name.
 *
 * @param options.owners the owners of the namespace's keys and links
 */
export async function readCreations(
  client: Coordination,
  layout: Layout,
  { names, owners }: { readonly names: Person; readonly owners: readonly (Person | undefined)[] },
): Promise<Creations> {
  const store = new ScheduleStore(client, layout);
  const [stored, targets, fleets] = await Promise.all([
    store.names().then((all) => store.read(all)),
    new NotifyStore(client, layout.root).targets(),
    new FleetStore(client, layout.root).fleets(),
  ]);
  const schedules = stored.flatMap((one) => (one === undefined ? [] : [one.schedule]));
  const people = [...owners, ...schedules.map(({ by }) => by)].filter((person) => hasName(person, names));
  const related = [...new Set([...names, ...people.flatMap((person) => person ?? [])])];
  const summarize = ({ name, task }: (typeof schedules)[number]) => ({
    name,
    ...(task.notify !== undefined && { webhook: toHost(task.notify) }),
  });
  return {
    schedules: schedules.filter(({ by }) => hasName(by, names)).map(summarize),
    unattributed: schedules.filter(({ by, task }) => by === undefined && task.notify !== undefined).map(summarize),
    webhooks: targets
      .filter(({ createdBy = '' }) => hasName([createdBy], related))
      .map(({ name, url }) => ({ name, webhook: toHost(url) })),
    fleets: fleets
      .filter(({ record }) => hasName([record.revisions.at(-1)?.author ?? ''], related))
      .map(({ name }) => name),
  };
}

function toHost(url: string): string {
  return URL.parse(url)?.host ?? '';
}
