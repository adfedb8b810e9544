import { fieldErrorIf, type FieldError } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { isYearOnly, missingIdentityErrors, type IdentityValues } from '../common/identity-fields.tsx';

const NAME_LENGTH_MAX = 80;

/** Checks a name and date of birth that are about to be stored. */
export function identityErrors(details: IdentityValues): FieldError[] {
  const { birthDate } = details;
  const firstDay = isYearOnly(details) ? `${birthDate}-01-01` : birthDate;
  const isPossible = birthDate >= '1880' && Date.parse(`${firstDay}T00:00`) <= Date.now();
  const missing = missingIdentityErrors(details, t('doctor.find.missing'));
  const isRead = missing.every(({ field }) => field !== 'find-birthDate');
  return [
    ...missing,
    ...(['family', 'given'] as const).flatMap((field) =>
      fieldErrorIf(
        details[field].trim().length > NAME_LENGTH_MAX,
        `find-${field}`,
        t('desk.enrol.long', { max: NAME_LENGTH_MAX }),
      ),
    ),
    ...fieldErrorIf(isRead && !isPossible, 'find-birthDate', t('desk.enrol.born')),
  ];
}
