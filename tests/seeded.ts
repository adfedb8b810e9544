import fc from 'fast-check';

/** Every run draws the same cases, so that a test which passed goes on passing. `PHR_SEED=7 npm test` draws others. */
export const SEED = Number(process.env['PHR_SEED'] ?? 20_261_225);

fc.configureGlobal({ ...fc.readConfigureGlobal(), seed: SEED });

export { fc };
