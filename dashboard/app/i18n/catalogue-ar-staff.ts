import administrator from './ar/staff/administrator.json' with { type: 'json' };
import archive from './ar/staff/archive.json' with { type: 'json' };
import auditor from './ar/staff/auditor.json' with { type: 'json' };
import desk from './ar/staff/desk.json' with { type: 'json' };
import doctor from './ar/staff/doctor.json' with { type: 'json' };
import movesAndGuardians from './ar/staff/moves-and-guardians.json' with { type: 'json' };
import proposals from './ar/staff/proposals.json' with { type: 'json' };
import researcher from './ar/staff/researcher.json' with { type: 'json' };
import team from './ar/staff/team.json' with { type: 'json' };
import urgent from './ar/staff/urgent.json' with { type: 'json' };

/** The Arabic translation of `catalogue-en-staff.ts`. It loads with the other Arabic texts. */
export const staffTextsAr = {
  ...administrator,
  ...archive,
  ...auditor,
  ...desk,
  ...doctor,
  ...movesAndGuardians,
  ...proposals,
  ...researcher,
  ...team,
  ...urgent,
};
