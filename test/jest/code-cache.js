// Jest compiles every module again for each test file. With this cache, a Jest worker parses most modules once.
import vm from 'node:vm';

/** V8's compiled code, by file. V8 compares only the length of the text, so the entry holds the text too. */
const compiled = new Map();

/** On Node 20, cached code loses the callback that `import()` needs. */
const canCache = (text) => !text.includes('import(');

function findCode(file, text) {
  const entry = compiled.get(file);
  return entry?.text === text ? entry.code : undefined;
}

vm.SourceTextModule = class extends vm.SourceTextModule {
  constructor(text, options = {}) {
    const cachedData = findCode(options.identifier, text);
    super(text, { ...options, cachedData });
    if (!cachedData && canCache(text)) compiled.set(options.identifier, { text, code: this.createCachedData() });
  }
};

const { compileFunction } = vm;
vm.compileFunction = (text, parameters, options = {}) => {
  const cachedData = findCode(options.filename, text);
  const produceCachedData = !cachedData && canCache(text);
  const result = compileFunction(text, parameters, { ...options, cachedData, produceCachedData });
  if (result.cachedDataProduced) compiled.set(options.filename, { text, code: result.cachedData });
  return result;
};
