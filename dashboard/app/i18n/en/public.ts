import { pageWords } from './public-pages.ts';
import { words as startWords } from './public-start.ts';

export const words = { ...startWords, ...pageWords };
