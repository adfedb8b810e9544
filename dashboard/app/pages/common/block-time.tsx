import { Time } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** The time of a block, which is 0 while that block is out of reach. */
export const BlockTime = ({ atMs }: { atMs: number }) =>
  atMs === 0 ? <>{t('design.unknown')}</> : <Time atMs={atMs} />;
