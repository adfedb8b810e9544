import { registerHooks } from 'node:module';

/** Preloaded by programs that import the package by name, to resolve it to the sources. */
const SOURCES = new Map([
  ['phr-mesh', '../../../client/checked/index.ts'],
  ['phr-mesh/native', '../../../crypto/native.ts'],
  ['phr-mesh/node', '../../../client/node.ts'],
  ['phr-mesh/testing', '../../../testing/index.ts'],
]);

registerHooks({
  resolve(name, context, next) {
    const source = SOURCES.get(name);
    return next(source === undefined ? name : new URL(source, import.meta.url).href, context);
  },
});
