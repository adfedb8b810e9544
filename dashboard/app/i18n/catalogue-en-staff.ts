import administrator from './en/staff/administrator.json' with { type: 'json' };
import archive from './en/staff/archive.json' with { type: 'json' };
import auditor from './en/staff/auditor.json' with { type: 'json' };
import desk from './en/staff/desk.json' with { type: 'json' };
import doctor from './en/staff/doctor.json' with { type: 'json' };
import movesAndGuardians from './en/staff/moves-and-guardians.json' with { type: 'json' };
import proposals from './en/staff/proposals.json' with { type: 'json' };
import researcher from './en/staff/researcher.json' with { type: 'json' };
import team from './en/staff/team.json' with { type: 'json' };
import urgent from './en/staff/urgent.json' with { type: 'json' };

/** The English texts used only by staff routes. They load with the first such route. */
export const staffTexts = {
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
