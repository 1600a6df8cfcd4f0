/** The state of one component. */
export interface ComponentHealth {
  readonly status: 'ok' | 'starting' | 'restarting' | 'crash_loop' | 'unresponsive' | 'unavailable';
  readonly restarts: number;
  readonly reason?: string;
}

/** The body of `/healthz`. */
export interface ServiceHealth {
  readonly status: 'ok' | 'unavailable' | 'stopping';
  readonly components: Readonly<Record<string, ComponentHealth>>;
}

/**
 * The components that each check requires. A restart cannot bring back a quorum or a database, so liveness requires
 * none. The HTTP API works without history and with a master on another server.
 */
export const CHECKS = {
  all: (_name: string) => true,
  ready: (name: string) => name === 'coordinator' || name === 'console',
  live: (_name: string) => false,
} as const;

export type Check = keyof typeof CHECKS;

/** The supervisor's own metrics, in the Prometheus text format. */
export function formatComponentMetrics({ components }: ServiceHealth): string {
  const family = (name: string, type: string, help: string, value: (health: ComponentHealth) => number) => [
    `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`,
    ...Object.entries(components).map(([one, health]) => `${name}{reeve_component="${one}"} ${value(health)}\n`),
  ];
  return [
    ...family('reeve_component_up', 'gauge', '1 if the component is healthy', ({ status }) => Number(status === 'ok')),
    ...family('reeve_component_restarts_total', 'counter', 'Restarts of the component', ({ restarts }) => restarts),
  ].join('');
}
