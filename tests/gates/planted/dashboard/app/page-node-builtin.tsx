// expected: import(no-nodejs-modules)
import { hostname } from 'node:os';

export const Page = () => <p>{hostname()}</p>;
