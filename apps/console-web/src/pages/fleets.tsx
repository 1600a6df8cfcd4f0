import { countText } from '../components/format.ts';
import { Copyable, Empty, Loading, Time } from '../components/text.tsx';
import { useQuery } from '../data/use-query.ts';

interface Fleets {
  readonly fleets: readonly Fleet[];
  readonly hosts: readonly Host[];
}

interface Fleet {
  readonly name: string;
  readonly revision: number;
  readonly at: number;
  readonly good?: number;
  readonly problem?: string;
  readonly spec: { readonly release?: string };
}

interface Host {
  readonly host: string;
  readonly agent?: { readonly workers?: readonly { readonly fleet: string; readonly phase: string }[] };
  readonly drain?: { readonly since: number };
}

/** Fleets, their releases and their hosts. */
export function FleetsPage() {
  const { data, loadError } = useQuery<Fleets>('/fleets');
  if (data === undefined) return loadError ? <p class="error-text">{loadError.message}</p> : <Loading />;
  const { fleets, hosts } = data;
  const workersOf = (name: string) =>
    hosts.flatMap(({ agent }) => agent?.workers ?? []).filter(({ fleet }) => fleet === name);
  return (
    <>
      <h1>{fleets.length === 0 ? 'Fleets' : countText(fleets.length, 'fleet')}</h1>
      {fleets.length === 0 ? (
        <Empty title="No fleets">
          <p>A fleet runs workers on many hosts and updates them with rolling deployments.</p>
          <Copyable text="reeve fleet apply fleet.yaml" />
        </Empty>
      ) : (
        <table class="rows">
          <thead>
            <tr>
              <th scope="col">Fleet</th>
              <th scope="col" class="number">
                Workers
              </th>
              <th scope="col" class="number">
                Revision
              </th>
              <th scope="col">Release</th>
              <th scope="col">Deployed</th>
              <th scope="col">Status</th>
            </tr>
          </thead>
          <tbody>
            {fleets.map(({ name, revision, at, good, problem, spec }) => (
              <tr key={name}>
                <th scope="row">{name}</th>
                <td class="number" data-name="Workers">
                  {workersOf(name).length}
                </td>
                <td class="number" data-name="Revision">
                  {revision}
                </td>
                <td data-name="Release">{spec.release?.slice(0, 12) ?? 'local files'}</td>
                <td data-name="Deployed">
                  <Time at={at} />
                </td>
                <td data-name="Status">
                  {problem === undefined ? (good === revision ? '✓ healthy' : '↻ rolling out') : `✕ ${problem}`}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {hosts.length > 0 && (
        <section aria-labelledby="hosts">
          <h2 id="hosts">Hosts</h2>
          <ul class="plain-list">
            {hosts.map(({ host, agent, drain }) => (
              <li key={host}>
                <strong>{host}</strong>{' '}
                {agent === undefined ? 'agent offline' : countText(agent.workers?.length ?? 0, 'worker')}
                {drain && ', drained'}
              </li>
            ))}
          </ul>
        </section>
      )}
    </>
  );
}
