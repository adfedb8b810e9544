/** What a program gets from `import ... from 'phr-mesh'`: the client of a node, and the keys that it needs. Runs in browsers too. */
export * from '#client/sdk';
export * from './deprecated.ts';
export {
  derivePersonKeys,
  fromHex,
  nobleBackend,
  rootFromRecoveryCode,
  toHex,
  unwrapRoot,
  utf8,
} from '#crypto';
