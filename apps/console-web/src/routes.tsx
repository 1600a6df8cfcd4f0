import type { FunctionComponent, VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { lazy } from './components/layout/lazy.tsx';
import type { IconName } from './components/text/icon.tsx';
import { Empty } from './components/text/text.tsx';
import { navigate } from './data/address.ts';
import { describeNeed, findPageNeed } from './data/page-access.ts';
import { getRights, may } from './data/session.ts';
import { AccessPage } from './pages/access.tsx';
import { ApiPage } from './pages/api.tsx';
import { FailuresPage } from './pages/failures.tsx';
import { FleetsPage } from './pages/fleets.tsx';
import { HandlersPage } from './pages/handlers.tsx';
import { MachinesPage } from './pages/machines.tsx';
import { OverviewPage } from './pages/overview.tsx';
import { ProblemPage } from './pages/problem.tsx';
import { QueuesPage } from './pages/queues.tsx';
import { SchedulesPage } from './pages/schedules.tsx';
import { TaskPage } from './pages/task.tsx';
import { TasksPage } from './pages/tasks.tsx';
import { WorkflowsPage } from './pages/workflows.tsx';

const AuditPage = lazy(async () => (await import('./pages/audit.tsx')).AuditPage);
const ChartsPage = lazy(async () => (await import('./pages/charts.tsx')).ChartsPage);
const FleetPage = lazy(async () => (await import('./pages/fleet.tsx')).FleetPage);
const HandlerPage = lazy(async () => (await import('./pages/handler.tsx')).HandlerPage);
const PersonPage = lazy(async () => (await import('./pages/person.tsx')).PersonPage);
const QueuePage = lazy(async () => (await import('./pages/queue.tsx')).QueuePage);
const SchedulePage = lazy(async () => (await import('./pages/schedule.tsx')).SchedulePage);
const SubmitPage = lazy(async () => (await import('./pages/submit.tsx')).SubmitPage);
const WorkerPage = lazy(async () => (await import('./pages/worker.tsx')).WorkerPage);

/** A page in the navigation. */
interface Section {
  readonly href: string;
  readonly name: string;
  readonly icon: IconName;
  readonly page: FunctionComponent;
  /** Adds a gap above the link. */
  readonly startsGroup?: true;
}

export const SECTIONS: readonly Section[] = [
  { href: '/', name: 'Overview', icon: 'overview', page: OverviewPage },
  { href: '/tasks', name: 'Tasks', icon: 'list', page: TasksPage },
  { href: '/failures', name: 'Failures', icon: 'warning', page: FailuresPage },
  { href: '/charts', name: 'Charts', icon: 'chart', page: ChartsPage },
  { href: '/submit', name: 'Submit', icon: 'plus', page: SubmitPage },
  { href: '/queues', name: 'Queues', icon: 'layers', page: QueuesPage, startsGroup: true },
  { href: '/handlers', name: 'Handlers', icon: 'braces', page: HandlersPage },
  { href: '/schedules', name: 'Schedules', icon: 'delayed', page: SchedulesPage },
  { href: '/workflows', name: 'Workflows', icon: 'graph', page: WorkflowsPage },
  { href: '/machines', name: 'Machines', icon: 'server', page: MachinesPage, startsGroup: true },
  { href: '/fleets', name: 'Fleets', icon: 'box', page: FleetsPage },
  { href: '/access', name: 'Access', icon: 'lock', page: AccessPage, startsGroup: true },
  { href: '/audit', name: 'Audit log', icon: 'list', page: AuditPage },
  { href: '/calls', name: 'API', icon: 'code', page: ApiPage },
];

/** A page about one item, at `PREFIX/NAME`. */
interface DetailRoute {
  readonly prefix: string;
  /** The navigation link to highlight. Default: `prefix`. */
  readonly section?: string;
  readonly render: (name: string) => VNode;
}

const DETAIL_ROUTES: readonly DetailRoute[] = [
  { prefix: '/tasks', render: (taskId) => <TaskPage key={taskId} taskId={taskId} /> },
  { prefix: '/queues', render: (name) => <QueuePage key={name} name={name} /> },
  { prefix: '/handlers', render: (name) => <HandlerPage key={name} name={name} /> },
  { prefix: '/schedules', render: (name) => <SchedulePage key={name} name={name} /> },
  { prefix: '/fleets', render: (name) => <FleetPage key={name} name={name} /> },
  { prefix: '/access', render: (name) => <PersonPage key={name} name={name} /> },
  { prefix: '/workers', section: '/machines', render: (id) => <WorkerPage key={id} workerId={id} /> },
  { prefix: '/problems', section: '/calls', render: (code) => <ProblemPage code={code} /> },
];

function findDetail(path: string): { readonly route: DetailRoute; readonly name: string } | undefined {
  const [, prefix, name = ''] = /^(\/[^/]+)\/([^/]+)$/.exec(path) ?? [];
  const route = DETAIL_ROUTES.find((one) => one.prefix === prefix);
  try {
    return route && { route, name: decodeURIComponent(name) };
  } catch {
    // The name has a malformed percent escape.
    return undefined;
  }
}

/** Returns the section that a path belongs to. */
export function findSection(path: string): Section | undefined {
  const route = findDetail(path)?.route;
  const href = route?.section ?? route?.prefix ?? path;
  return SECTIONS.find((section) => section.href === href);
}

/** Renders the page at a path. */
export function Page({ path }: { readonly path: string }) {
  const need = findPageNeed(path);
  const isAllowed = may(...need);
  // A user who reads only some queues starts at the task list.
  useEffect(() => void (path === '/' && !isAllowed && navigate('/tasks', 'replace')), [path, isAllowed]);
  if (!isAllowed) {
    return (
      <>
        <h1>{findSection(path)?.name}</h1>
        <Empty title={describeNeed(getRights(), need)} />
      </>
    );
  }
  const detail = findDetail(path);
  if (detail !== undefined) return detail.route.render(detail.name);
  const Found = findSection(path)?.page;
  return Found === undefined ? <Empty title="Page not found" /> : <Found />;
}
