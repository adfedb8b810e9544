import { Icon, List, ListRow, Panel } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { patientBase } from '../../router/profile-paths.ts';
import { taskCounts } from '../../state/tasks.ts';
import { textFor } from './ward-text.ts';

/** Each row has the path under which the worker counts it, and the page where it is done. */
const TASKS = [
  ['/requests', '/requests', 'patient.home.waiting.requests'],
  ['/doctors', '/sharing', 'patient.home.waiting.doctors'],
  ['/messages', '/messages', 'clinical.unread'],
  ['/sharing', '/sharing', 'patient.home.waiting.replies'],
  ['/emergency', '/sharing', 'patient.home.emergency'],
] as const;

interface ProfileTasksProps {
  /** Empty for the reader's own profile. */
  ward: string;
  /** The pending tasks of one profile. */
  name?: string;
  /** Counts that the page has before the menu does, by path. */
  known?: Partial<Record<(typeof TASKS)[number][0], number>>;
}

/** What waits for an answer in one profile. */
export function ProfileTasks({ ward, name, known }: ProfileTasksProps) {
  const base = patientBase(ward);
  const tasks = TASKS.flatMap(([counted, page, key]) => {
    const count = known?.[counted] ?? taskCounts.value[base + counted] ?? 0;
    return count === 0 ? [] : { key, to: base + page, title: textFor(ward, key, { count }) };
  });
  return tasks.length === 0 ? null : (
    <Panel
      title={name === undefined ? t('patient.home.waiting') : t('ward.tasks', { name })}
      icon="administrative"
    >
      <List>
        {tasks.map(({ key, ...task }) => (
          <ListRow key={key} {...task} action={<Icon name="next" />} />
        ))}
      </List>
    </Panel>
  );
}
