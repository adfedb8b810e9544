import { t } from '../../i18n/translate.ts';
import { shortId } from '../common/person-name.tsx';

/** Researchers see no names, so participants are distinguished by the start of their account number. */
export const participantText = (id: string): string => t('researcher.participant', { id: shortId(id) });
