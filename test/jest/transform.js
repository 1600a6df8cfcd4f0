import swc from '@swc/jest';

const transformer = swc.createTransformer({
  jsc: { target: 'es2023', parser: { syntax: 'typescript' } },
  module: { type: 'es6' },
  // Jest keeps the maps in files of their own. V8 would scan inline maps again for each test file.
  sourceMaps: true,
});

/** Compiles TypeScript. The cache key leaves out the settings of the Jest project, so that all projects share one compilation. */
export default {
  ...transformer,
  /** @type {typeof transformer.getCacheKey} */
  getCacheKey: (source, path, options) => transformer.getCacheKey(source, path, { ...options, configString: '' }),
};
