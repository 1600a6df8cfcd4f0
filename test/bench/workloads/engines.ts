export interface EngineFacts {
  readonly title: string;
  /** Whether a write waits for two of three servers. */
  readonly isReplicated: boolean;
  /** A `reeve` command that not every version has. */
  readonly requires?: string;
}

const FACTS = {
  one: { title: 'One coordinator', isReplicated: false },
  zookeeper: { title: 'ZooKeeper', isReplicated: false },
  three: { title: 'Three coordinators', isReplicated: true },
  init: { title: 'reeve init', isReplicated: true, requires: 'init' },
  'init-serve': { title: 'reeve init and serve', isReplicated: true, requires: 'serve' },
} satisfies Record<string, EngineFacts>;

export type EngineName = keyof typeof FACTS;

/** The servers that Reeve can run on. Each is described in docs/internals/performance.md. */
export const ENGINES: Readonly<Record<EngineName, EngineFacts>> = FACTS;
