import fc from 'fast-check';

/**
 * Every run generates the same cases, so a passing test keeps passing. `PHR_SEED=7 npm test` generates
 * different ones.
 */
export const SEED = Number(process.env['PHR_SEED'] ?? 20_261_225);

fc.configureGlobal({ ...fc.readConfigureGlobal(), seed: SEED });

export { fc };
