import { t } from '../../i18n/translate.ts';
import { shortId } from '../common/person-name.tsx';

/** A participant's label. Researchers see no names, so it uses the start of the account number. */
export const participantText = (id: string): string => t('researcher.participant', { id: shortId(id) });
