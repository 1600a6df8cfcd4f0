// The TypeScript end of test_encryption_cluster.py.
export default {
  shout: (text) => `${text}!`,
  refuse: (text) => {
    throw new Error(`${text} was refused`);
  },
  callPython: async ({ handler, secret, queue }, context) => {
    const child = await context.submit(handler, secret, { queue });
    return child.result().catch((error) => error.facts.status.error.message);
  },
};
