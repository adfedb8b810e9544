import { fieldErrorIf, type FieldError } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { missingIdentityErrors, type IdentityValues } from '../common/identity-fields.tsx';

const NAME_LENGTH_MAX = 80;

/** Checks a name and date of birth that are about to be stored. */
export function identityErrors(details: IdentityValues): FieldError[] {
  const { birthDate } = details;
  const isPossible = birthDate >= '1880' && Date.parse(`${birthDate}T00:00`) <= Date.now();
  return [
    ...missingIdentityErrors(details, t('doctor.find.missing')),
    ...(['family', 'given'] as const).flatMap((field) =>
      fieldErrorIf(
        details[field].trim().length > NAME_LENGTH_MAX,
        `find-${field}`,
        t('desk.enrol.long', { max: NAME_LENGTH_MAX }),
      ),
    ),
    ...fieldErrorIf(birthDate !== '' && !isPossible, 'find-birthDate', t('desk.enrol.born')),
  ];
}
