import type { CliCommand } from './commands/action.ts';

/** Commands that are loaded together. */
interface CommandModule {
  readonly names: readonly string[];
  readonly load: () => Promise<(program: CliCommand) => void>;
  /** Full names of the commands that accept a user command after "--". Reeve does not parse its options. */
  readonly lines?: readonly string[];
}

interface Group {
  readonly heading: string;
  readonly rows: readonly CommandModule[];
}

/** All commands. Each is imported on demand to keep start-up fast. */
export const groups: readonly Group[] = [
  {
    heading: 'Server commands:',
    rows: [
      { names: ['up'], load: async () => (await import('./commands/cluster/up-command.ts')).addUp },
      { names: ['serve'], load: async () => (await import('./commands/cluster/serve-command.ts')).addServe },
      { names: ['coordinator'], load: async () => (await import('./commands/coordinator/command.ts')).addCoordinator },
      { names: ['master'], load: async () => (await import('./commands/cluster/master-command.ts')).addMaster },
      { names: ['worker'], load: async () => (await import('./commands/cluster/worker-command.ts')).addWorker },
      { names: ['agent'], load: async () => (await import('./commands/fleets/agent-command.ts')).addAgent },
      { names: ['init'], load: async () => (await import('./commands/coordinator/init-command.ts')).addInit },
      { names: ['cluster'], load: async () => (await import('./commands/hosts/command.ts')).addCluster },
      { names: ['rotate'], load: async () => (await import('./commands/coordinator/rotate-command.ts')).addRotate },
      { names: ['console'], load: async () => (await import('./commands/cluster/console-command.ts')).addConsole },
      { names: ['history'], load: async () => (await import('./commands/history/history-command.ts')).addHistory },
      { names: ['outbox'], load: async () => (await import('./commands/outbox/command.ts')).addOutbox },
      { names: ['backup'], load: async () => (await import('./commands/backup/backup-command.ts')).addBackup },
      { names: ['restore'], load: async () => (await import('./commands/backup/restore-command.ts')).addRestore },
      { names: ['migrate'], load: async () => (await import('./commands/coordinator/migrate-command.ts')).addMigrate },
    ],
  },
  {
    heading: 'Task and cluster commands:',
    rows: [
      {
        names: ['submit'],
        lines: ['submit'],
        load: async () => (await import('./commands/submit/submit-command.ts')).addSubmit,
      },
      { names: ['tasks'], load: async () => (await import('./commands/tasks/command.ts')).addTasks },
      {
        names: ['schedules'],
        lines: ['schedules put'],
        load: async () => (await import('./commands/schedules/command.ts')).addSchedules,
      },
      { names: ['workflows'], load: async () => (await import('./commands/workflows/command.ts')).addWorkflows },
      { names: ['queues'], load: async () => (await import('./commands/queues/queues-command.ts')).addTaskQueues },
      { names: ['handlers'], load: async () => (await import('./commands/queues/handlers-command.ts')).addHandlers },
      { names: ['events'], load: async () => (await import('./commands/events/events-command.ts')).addEvents },
      { names: ['weights'], load: async () => (await import('./commands/queues/weights-command.ts')).addWeights },
      { names: ['keys'], load: async () => (await import('./commands/queues/keys-command.ts')).addKeys },
      { names: ['breakers'], load: async () => (await import('./commands/queues/breakers-command.ts')).addBreakers },
      { names: ['status'], load: async () => (await import('./commands/cluster/status-command.ts')).addStatus },
      {
        names: ['workers', 'masters'],
        load: async () => (await import('./commands/cluster/members-command.ts')).addMembers,
      },
      { names: ['releases'], load: async () => (await import('./commands/cluster/releases-command.ts')).addReleases },
      {
        names: ['check-release'],
        load: async () => (await import('./commands/cluster/check-release-command.ts')).addCheckRelease,
      },
      { names: ['fleet'], load: async () => (await import('./commands/fleets/command.ts')).addFleets },
      {
        names: ['namespaces'],
        load: async () => (await import('./commands/access/namespaces-command.ts')).addNamespaces,
      },
      { names: ['access'], load: async () => (await import('./commands/access/command.ts')).addAccess },
      { names: ['notify'], load: async () => (await import('./commands/cluster/notify-command.ts')).addNotify },
      { names: ['token'], load: async () => (await import('./commands/access/token-command.ts')).addToken },
      { names: ['encryption'], load: async () => (await import('./commands/encryption/command.ts')).addEncryption },
      { names: ['audit'], load: async () => (await import('./commands/audit/command.ts')).addAudit },
      { names: ['hosts'], load: async () => (await import('./commands/fleets/hosts-command.ts')).addHosts },
      { names: ['completion'], load: async () => (await import('./completion/command.ts')).addCompletion },
    ],
  },
  {
    heading: 'Coordination commands:',
    rows: [
      {
        names: ['lock'],
        lines: ['lock'],
        load: async () => (await import('./commands/recipes/lock-command.ts')).addLock,
      },
      {
        names: ['semaphore'],
        lines: ['semaphore'],
        load: async () => (await import('./commands/recipes/semaphore-command.ts')).addSemaphore,
      },
      {
        names: ['elect'],
        lines: ['elect'],
        load: async () => (await import('./commands/recipes/elect-command.ts')).addElect,
      },
      {
        names: ['queue'],
        lines: ['queue take'],
        load: async () => (await import('./commands/recipes/queue-command.ts')).addQueue,
      },
      {
        names: ['barrier'],
        lines: ['barrier enter'],
        load: async () => (await import('./commands/recipes/barrier-command.ts')).addBarrier,
      },
      {
        names: ['config'],
        lines: ['config exec'],
        load: async () => (await import('./commands/config/command.ts')).addConfig,
      },
      {
        names: ['service'],
        lines: ['service register'],
        load: async () => (await import('./commands/services/command.ts')).addService,
      },
      {
        names: ['znode'],
        lines: ['znode create'],
        load: async () => (await import('./commands/znode/command.ts')).addZnode,
      },
    ],
  },
  {
    heading: 'Other commands:',
    rows: [{ names: ['demo'], load: async () => (await import('./commands/cluster/demo-command.ts')).addDemo }],
  },
];
