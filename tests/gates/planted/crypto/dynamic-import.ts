// expected: import(no-nodejs-modules)
export const load = (): Promise<unknown> => import('node:fs');
