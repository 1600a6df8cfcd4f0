// Jest compiles every module again for each test file. With this cache, a Jest worker parses most modules once.
import { cachedDataVersionTag } from 'node:v8';
import vm from 'node:vm';

/** V8's compiled code, by file. It holds only for the same text, and until a test changes a flag of V8. */
const compiled = new Map();

/** Cached code can lose the callback that `import()` needs. */
const canCache = (text) => !text.includes('import(');

function findCode(file, text) {
  const entry = compiled.get(file);
  return entry?.text === text && entry.tag === cachedDataVersionTag() ? entry.code : undefined;
}

function keepCode(file, text, code) {
  compiled.set(file, { text, code, tag: cachedDataVersionTag() });
}

vm.SourceTextModule = class extends vm.SourceTextModule {
  constructor(text, options = {}) {
    const cachedData = findCode(options.identifier, text);
    super(text, { ...options, cachedData });
    if (!cachedData && canCache(text)) keepCode(options.identifier, text, this.createCachedData());
  }
};

const { compileFunction } = vm;
vm.compileFunction = (text, parameters, options = {}) => {
  const cachedData = findCode(options.filename, text);
  const produceCachedData = !cachedData && canCache(text);
  const result = compileFunction(text, parameters, { ...options, cachedData, produceCachedData });
  if (result.cachedDataProduced) keepCode(options.filename, text, result.cachedData);
  return result;
};
