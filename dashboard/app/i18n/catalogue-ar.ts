import { staffTextsAr } from './catalogue-ar-staff.ts';
import access from './ar/access.json' with { type: 'json' };
import account from './ar/account.json' with { type: 'json' };
import administrator from './ar/administrator.json' with { type: 'json' };
import alerts from './ar/alerts.json' with { type: 'json' };
import auditor from './ar/auditor.json' with { type: 'json' };
import clinical from './ar/clinical.json' with { type: 'json' };
import common from './ar/common.json' with { type: 'json' };
import desk from './ar/desk.json' with { type: 'json' };
import doctor from './ar/doctor.json' with { type: 'json' };
import entry from './ar/entry.json' with { type: 'json' };
import errors from './ar/errors.json' with { type: 'json' };
import firstPages from './ar/first-pages.json' with { type: 'json' };
import messaging from './ar/messaging.json' with { type: 'json' };
import movesAndGuardians from './ar/moves-and-guardians.json' with { type: 'json' };
import network from './ar/network.json' with { type: 'json' };
import openid from './ar/openid.json' with { type: 'json' };
import outage from './ar/outage.json' with { type: 'json' };
import patientAdd from './ar/patient-add.json' with { type: 'json' };
import patientHome from './ar/patient-home.json' with { type: 'json' };
import patientImport from './ar/patient-import.json' with { type: 'json' };
import patientSharing from './ar/patient-sharing.json' with { type: 'json' };
import proposals from './ar/proposals.json' with { type: 'json' };
import publicPages from './ar/public.json' with { type: 'json' };
import record from './ar/record.json' with { type: 'json' };
import researcher from './ar/researcher.json' with { type: 'json' };
import sharing from './ar/sharing.json' with { type: 'json' };
import standIn from './ar/stand-in.json' with { type: 'json' };
import team from './ar/team.json' with { type: 'json' };
import urgent from './ar/urgent.json' with { type: 'json' };
import vitals from './ar/vitals.json' with { type: 'json' };
import transactionKinds from './ar/transaction-kinds.json' with { type: 'json' };
import type { Catalogue } from './types.ts';

export { arabicLocale } from './arabic-locale/locale.ts';
export { recordDisplayAr } from './ar/record-display.ts';

/** All Arabic texts of the pages, by key. This module is loaded when Arabic is chosen. */
export const arabicCatalogue: Catalogue = {
  ...staffTextsAr,
  ...access,
  ...account,
  ...administrator,
  ...alerts,
  ...auditor,
  ...clinical,
  ...common,
  ...desk,
  ...doctor,
  ...entry,
  ...errors,
  ...firstPages,
  ...messaging,
  ...movesAndGuardians,
  ...network,
  ...openid,
  ...outage,
  ...patientAdd,
  ...patientHome,
  ...patientImport,
  ...patientSharing,
  ...proposals,
  ...publicPages,
  ...record,
  ...researcher,
  ...sharing,
  ...standIn,
  ...team,
  ...urgent,
  ...vitals,
  ...transactionKinds,
};
