import { Client } from '@reeve/client';

/** Makes every client receive whole records where it asks for first lines, as from ZooKeeper. Returns a function that undoes it. */
export function forceWholeReads(): () => void {
  const { multiRead } = Client.prototype;
  Client.prototype.multiRead = function (this: Client, parts, options) {
    return multiRead.call(this, parts, { ...options, firstLines: false });
  };
  return () => {
    Client.prototype.multiRead = multiRead;
  };
}
