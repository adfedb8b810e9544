import { t } from '../../i18n/translate.ts';
import { shortId } from '../common/person-name.tsx';

/** A researcher is told no name: the first letters of the number tell participants apart. */
export const participantText = (id: string): string => t('researcher.participant', { id: shortId(id) });
