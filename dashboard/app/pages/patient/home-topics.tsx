import { Icon, LevelTag, List, ListRow, Panel } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { patientBase } from '../../router/profile-paths.ts';
import type { LatestView } from '../../worker/record/measurements/latest.ts';
import { textFor } from './ward-text.ts';

const TOPICS = [
  ['patient.home.results', 'laboratory', '/records?tab=laboratory'],
  ['patient.home.letters', 'document', '/records?tab=document'],
  ['patient.devices.title', 'device', '/devices'],
  ['patient.accesses.title', 'view', '/accesses'],
  ['patient.download.title', 'download', '/download'],
] as const;

/** What a patient comes for, each one tap from her home page. */
export function HomeTopics({ ward, results }: { ward: string; results: LatestView['results'] }) {
  const number = results.filter(({ flags }) => flags.length > 0).length;
  const level = results.some(({ flags }) => flags.includes('critical')) ? 'urgent' : 'out-of-range';
  return (
    <Panel>
      <List label={t('patient.home.topics')}>
        {TOPICS.map(([key, icon, path]) => (
          <ListRow
            key={key}
            icon={icon}
            to={patientBase(ward) + path}
            title={textFor(ward, key)}
            action={<Icon name="next" />}
          >
            {icon === 'laboratory' && number > 0 ? (
              <LevelTag level={level}>{t('patient.home.flagged', { number })}</LevelTag>
            ) : undefined}
          </ListRow>
        ))}
      </List>
    </Panel>
  );
}
