/** The parent znodes of fleet data. `agents` has one ephemeral znode per connected agent. */
export const FLEET_FOLDERS = ['fleets', 'fleet-states', 'hosts', 'host-plans', 'agents'] as const;

export type FleetFolder = (typeof FLEET_FOLDERS)[number];

/** The znode paths of fleet data under a root. */
export class FleetPaths {
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  get folders(): readonly string[] {
    return FLEET_FOLDERS.map((folder) => this.folder(folder));
  }

  folder(folder: FleetFolder): string {
    return `${this.#root}/${folder}`;
  }

  /** The shared secret for agent requests. Knowing it proves read access to the cluster. */
  get token(): string {
    return `${this.#root}/fleet-token`;
  }

  /** The znode of a named fleet or host. */
  path(folder: FleetFolder, name: string): string {
    return `${this.#root}/${folder}/${name}`;
  }

  /** Parses a path. Returns undefined if it is not fleet data. */
  locate(path: string): { readonly folder: FleetFolder; readonly name: string } | undefined {
    // This runs for every watch event, so it avoids allocating strings.
    const at = this.#root.length + 1;
    const folder = FLEET_FOLDERS.find((known) => path.startsWith(known, at) && path[at + known.length] === '/');
    if (folder === undefined || !path.startsWith(this.#root)) return undefined;
    return { folder, name: path.slice(at + folder.length + 1) };
  }
}
