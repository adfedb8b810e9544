import { listText } from '../../i18n/locale.ts';
import { hasTranslation, t } from '../../i18n/translate.ts';

/**
 * A device's name: its app, or what its readings call their sources, such as "Blood pressure cuff" for
 * `blood-pressure-cuff`. Until it has sent anything, only the start of its id tells it from another.
 */
export function deviceName(id: string, sources: readonly string[] = []): string {
  if (sources.length === 0) return `${t('patient.devices.one')} ${id.slice(0, 4)} ${id.slice(4, 8)}`;
  return listText(
    sources.map((source) => {
      const app = `apps.name.${source}`;
      return hasTranslation(app)
        ? t(app)
        : source.replaceAll('-', ' ').replace(/^./, (first) => first.toUpperCase());
    }),
  );
}
