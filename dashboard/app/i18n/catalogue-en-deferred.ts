import { REJECT_TEXTS } from '#client/clinical';
import access from './en/access.json' with { type: 'json' };
import account from './en/account.json' with { type: 'json' };
import alerts from './en/alerts.json' with { type: 'json' };
import desk from './en/desk.json' with { type: 'json' };
import entry from './en/entry.json' with { type: 'json' };
import messaging from './en/messaging.json' with { type: 'json' };
import movesAndGuardians from './en/moves-and-guardians.json' with { type: 'json' };
import network from './en/network.json' with { type: 'json' };
import outage from './en/outage.json' with { type: 'json' };
import patientAdd from './en/patient-add.json' with { type: 'json' };
import patientHome from './en/patient-home.json' with { type: 'json' };
import patientImport from './en/patient-import.json' with { type: 'json' };
import patientSharing from './en/patient-sharing.json' with { type: 'json' };
import publicPages from './en/public.json' with { type: 'json' };
import record from './en/record.json' with { type: 'json' };
import sharing from './en/sharing.json' with { type: 'json' };
import standIn from './en/stand-in.json' with { type: 'json' };
import team from './en/team.json' with { type: 'json' };
import transactionKinds from './en/transaction-kinds.json' with { type: 'json' };
import vitals from './en/vitals.json' with { type: 'json' };

/** Why an import skipped a row. The pages use the same texts as the command line. */
const rejectReasons = Object.fromEntries(
  Object.entries(REJECT_TEXTS).map(([code, text]) => [`patient.import.reject.${code}`, text]),
) as Record<`patient.import.reject.${keyof typeof REJECT_TEXTS}`, string>;

/** The English texts that neither the start page nor the first paint of a patient's home page shows. */
export const deferredTexts = {
  ...access,
  ...account,
  ...alerts,
  ...desk,
  ...entry,
  ...messaging,
  ...movesAndGuardians,
  ...network,
  ...outage,
  ...patientAdd,
  ...patientHome,
  ...patientImport,
  ...patientSharing,
  ...publicPages,
  ...record,
  ...sharing,
  ...standIn,
  ...team,
  ...transactionKinds,
  ...vitals,
  ...rejectReasons,
};
