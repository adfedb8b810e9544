import { Time } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** A block's time; `atMs` is 0 while the block is unavailable. */
export const BlockTime = ({ atMs }: { atMs: number }) =>
  atMs === 0 ? <>{t('design.unknown')}</> : <Time atMs={atMs} />;
