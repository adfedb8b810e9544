import { publicPagesAr } from './public-pages.ts';
import { publicStartAr as startWords } from './public-start.ts';

export const publicAr = { ...startWords, ...publicPagesAr };
