/** The response of a command, with the field names of ZooKeeper's Commands.java. */
export type CommandFields = Readonly<Record<string, unknown>>;
