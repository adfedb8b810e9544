import { translation } from './translate.ts';
import type { Manner } from './types.ts';

const same = <T>(written: T): T => written;

const AS_WRITTEN: Manner = {
  list: (pieces, between = ', ') => pieces.join(between),
  unit: same,
  speciality: same,
  phrase: same,
};

/** That of the language of the page. */
export const manner = (): Manner => translation()?.manner ?? AS_WRITTEN;

/** Whatever is joined for a person to read is joined here: else Latin pieces of an Arabic line change places. */
export const listText: Manner['list'] = (pieces, between) => manner().list(pieces, between);
