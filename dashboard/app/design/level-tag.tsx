import type { ComponentChildren } from 'preact';
import { t } from '../i18n/translate.ts';
import { Icon, type IconName } from './icon.tsx';

export type Level = 'normal' | 'out-of-range' | 'urgent';

const ICONS: Record<Level, IconName> = { normal: 'check', 'out-of-range': 'warning', urgent: 'urgent' };

/**
 * Shows the severity of a value. Levels differ in text, icon and fill, so they stay distinct in greyscale
 * print and for colour-blind users. `children` is a more specific label, such as "High"; an urgent tag always
 * says "Urgent" as well.
 */
export function LevelTag({ level, children }: { level: Level; children?: ComponentChildren }) {
  const name = t(`design.level.${level}`);
  return (
    <span class="tag" data-level={level}>
      <Icon name={ICONS[level]} />
      {level === 'urgent' && children !== undefined ? (
        <>
          {name}: {children}
        </>
      ) : (
        (children ?? name)
      )}
    </span>
  );
}
