import { administratorCalls } from './administrator/calls.ts';
import { auditorCalls } from './auditor/calls.ts';
import { deskCalls } from './desk/calls.ts';
import { doctorCalls } from './doctor/calls.ts';
import { loginCalls } from './logins.ts';
import { researcherCalls } from './researcher/calls.ts';
import { teamCalls } from './team/calls.ts';

/** The calls that a patient never makes. They are a separate chunk, so import only types from this file. */
export const staffCalls = {
  ...administratorCalls,
  ...auditorCalls,
  ...deskCalls,
  ...doctorCalls,
  ...loginCalls,
  ...researcherCalls,
  ...teamCalls,
};
