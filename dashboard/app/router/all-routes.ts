import { accountRoutes } from '../pages/account/routes.ts';
import { administratorRoutes } from '../pages/administrator/routes.ts';
import { auditorRoutes } from '../pages/auditor/routes.ts';
import { doctorRoutes } from '../pages/doctor/routes.ts';
import { networkRoutes } from '../pages/network/routes.ts';
import { patientRoutes } from '../pages/patient/routes.ts';
import { publicRoutes } from '../pages/public/routes.ts';
import { researcherRoutes } from '../pages/researcher/routes.ts';
import type { PageRoute } from './route.ts';

/** Every page of the app. The build saves their paths, so that the node answers 404 to any other. */
export const ALL_ROUTES: readonly PageRoute[] = [
  ...publicRoutes,
  ...networkRoutes,
  ...accountRoutes,
  ...patientRoutes,
  ...doctorRoutes,
  ...researcherRoutes,
  ...administratorRoutes,
  ...auditorRoutes,
];
