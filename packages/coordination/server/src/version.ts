/** The version reported in place of ZooKeeper's. Clients parse the three numbers. */
export const VERSION = '3.8.0-reeve';
