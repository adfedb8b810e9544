import { PEOPLE } from '../cast.ts';
import { checkPerson } from '../checks/reading.ts';
import { ACCOUNT_ACTS } from './accounts.ts';
import type { Acts } from './act.ts';
import { APPOINTMENT_ACTS } from './appointments.ts';
import { ARCHIVE_ACTS } from './archives.ts';
import { CARE_ACTS } from './care.ts';
import { NETWORK_ACTS } from './network.ts';
import { RECORD_ACTS } from './records.ts';
import { SHARING_ACTS } from './sharing.ts';
import { TEAM_ACTS } from './teams.ts';
import { TREATMENT_ACTS } from './treatment.ts';
import { MERGE_ACTS } from './merge.ts';

export const ACTS: Acts = {
  /** Reading gives a client keys and may trigger repairs, so a check counts as an ordinary step. */
  check: {
    weight: 4,
    args: [PEOPLE, ['warm', 'new']],
    isFaultless: true,
    afterRestart: 'lost',
    when: (model, name) => model.registered.has(name),
    apply: () => undefined,
    run: (world, model, name, device) => checkPerson(world, model, name, device),
  },
  ...RECORD_ACTS,
  ...APPOINTMENT_ACTS,
  ...TEAM_ACTS,
  ...ARCHIVE_ACTS,
  ...CARE_ACTS,
  ...MERGE_ACTS,
  ...SHARING_ACTS,
  ...TREATMENT_ACTS,
  ...ACCOUNT_ACTS,
  ...NETWORK_ACTS,
};
