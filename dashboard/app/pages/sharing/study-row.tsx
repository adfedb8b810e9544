import type { Study } from '#client/clinical';
import { Literal, type SummaryRow } from '../../design/index.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';

/** The row of a summary that names a study; none without one. */
export const studyRow = (study: Study | null): SummaryRow[] =>
  study === null
    ? []
    : [
        {
          label: t('sharing.study'),
          value: <Literal>{listText([study.title, `(${study.protocol})`], ' ').trim()}</Literal>,
        },
      ];
