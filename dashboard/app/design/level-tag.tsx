import type { ComponentChildren } from 'preact';
import { t } from '../i18n/translate.ts';
import { Icon, type IconName } from './icon.tsx';

export type Level = 'normal' | 'out-of-range' | 'urgent';

const ICONS: Record<Level, IconName> = { normal: 'check', 'out-of-range': 'warning', urgent: 'urgent' };

/**
 * Shows the severity of a value. Levels differ in text, icon and fill, so they stay distinct in greyscale
 * print and for colour-blind users. `children` is a more specific label, such as "High"; an urgent tag always
 * says "Urgent" as well. A `symbol` takes the place of that text, except for screen readers.
 */
export function LevelTag(props: { level: Level; symbol?: string | undefined; children?: ComponentChildren }) {
  const { level, symbol, children } = props;
  const name = t(`design.level.${level}`);
  const label =
    level === 'urgent' && children !== undefined ? (
      <>
        {name}: {children}
      </>
    ) : (
      (children ?? name)
    );
  return (
    <span class="tag" data-level={level}>
      <Icon name={ICONS[level]} />
      {symbol === undefined ? (
        label
      ) : (
        <>
          <span aria-hidden="true">{symbol}</span>
          <span class="hidden">{label}</span>
        </>
      )}
    </span>
  );
}
