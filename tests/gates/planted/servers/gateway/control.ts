// expected: nothing
export { createServer } from 'node:http';
export { createClient } from '#client/sdk';
export { CATEGORIES } from '#client/clinical';
