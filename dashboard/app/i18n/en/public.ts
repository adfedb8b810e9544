import { publicPagesEn } from './public-pages.ts';
import { publicStartEn as startWords } from './public-start.ts';

export const publicEn = { ...startWords, ...publicPagesEn };
