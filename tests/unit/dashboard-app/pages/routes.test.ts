import { describe, expect, it } from 'vitest';
import { ALL_ROUTES } from '../../../../dashboard/app/router/all-routes.ts';
import { matchRoute, redirectTarget } from '../../../../dashboard/app/router/match.ts';
import { menuOf, sectionOf } from '../../../../dashboard/app/router/menu.ts';
import { profileIn } from '../../../../dashboard/app/router/profile-paths.ts';
import { REDIRECTS } from '../../../../dashboard/app/router/redirects.ts';

const WARD_BASE = '/patient/wards/:patient';
const isOfWard = ({ path }: { path: string }): boolean => path.startsWith(WARD_BASE);

describe.each(['patient', 'doctor', 'researcher', 'administrator', 'auditor'] as const)(
  'the menu of a %s',
  (role) => {
    const menu = menuOf(role, true);

    it('has at most five entries, whose pages exist for that role', () => {
      expect(menu.length).toBeLessThanOrEqual(5);
      for (const { path } of menu.flatMap(({ pages }) => pages))
        expect([role, 'signed-in'], path).toContain(matchRoute(path, ALL_ROUTES)?.route.role);
    });

    it('highlights an entry on every page, and "Home" only on the home page', () => {
      for (const { path } of ALL_ROUTES.filter((route) => route.role === role && !isOfWard(route))) {
        const label = sectionOf(path, menu)?.label;
        expect(label, path).toBeDefined();
        if (label === 'shell.menu.home') expect(path).toBe(`/${role}`);
      }
    });
  },
);

describe('the navigation of a guardian who acts for a patient', () => {
  const menu = menuOf('patient', true, ':patient');

  it('links only to that patient’s pages, and highlights an entry on each of them', () => {
    for (const { path } of menu.flatMap(({ pages }) => pages))
      expect(matchRoute(path, ALL_ROUTES)?.parameters, path).toEqual({ patient: ':patient' });
    for (const { path } of ALL_ROUTES.filter(isOfWard)) {
      expect(profileIn(path), path).toBe(':patient');
      expect(sectionOf(path, menu)?.label === 'shell.menu.home', path).toBe(path === WARD_BASE);
    }
  });

  it("includes every page of the patient's own menu", () => {
    const own = menuOf('patient', true).flatMap(({ pages }) => pages.map(({ path }) => path));
    const theirs = menu.flatMap(({ pages }) => pages.map(({ path }) => path.replace(WARD_BASE, '/patient')));
    expect(own.filter((path) => !theirs.includes(path))).toEqual(['/account']);
    expect(['/patient', '/patient/records', '/account', '/patients'].map(profileIn)).toEqual([
      '',
      '',
      undefined,
      undefined,
    ]);
  });
});

describe('the routes', () => {
  it('every route matches its own path, and no route shadows another', () => {
    for (const route of ALL_ROUTES) {
      const path = route.path.replaceAll(/:[a-z]+/gi, 'x1');
      expect(matchRoute(path, ALL_ROUTES)?.route.path, route.path).toBe(route.path);
    }
  });

  it('prefixes each route with the name of its role', () => {
    const roles = ['patient', 'doctor', 'researcher', 'administrator', 'auditor'];
    for (const { path, role } of ALL_ROUTES) {
      if (roles.includes(role)) expect(path.split('/')[1]).toBe(role);
    }
  });

  it('decodes route parameters, and matches no invalid path', () => {
    const routes = ALL_ROUTES;
    expect(matchRoute('/patient/records/a%20b', routes)?.parameters).toEqual({ id: 'a b' });
    for (const path of ['/patient/records/', '/patient/records/%E0', '//', '/patient/', '', '/Patient']) {
      expect(matchRoute(path, routes), path).toBeUndefined();
    }
  });
});

describe('legacy URLs', () => {
  it('keeps the parameters and query string when redirecting', () => {
    const redirects = [{ path: '/a/:patient/:kind', to: '/b/:patient?form=:kind' }];
    expect(redirectTarget('/a/1/x%26y', '?record=2', redirects)).toBe('/b/1?form=x%26y&record=2');
    expect(redirectTarget('/a/1', '', redirects)).toBeUndefined();
  });

  it.each([
    ['/doctor/messages/ab', '', '/doctor/patients/ab?form=message'],
    ['/doctor/patients/ab/messages', '', '/doctor/patients/ab?form=message'],
    ['/doctor/delegations/new', '?patient=ab&to=c', '/doctor/patients/ab/shares/new?patient=ab&to=c'],
    ['/doctor/delegations/new', '?patient=../a', '/doctor/patients/..%2Fa/shares/new?patient=../a'],
    ['/doctor/delegations/new', '?patient=', undefined],
  ])('leads %s%s into the patient’s frame', (path, query, target) => {
    expect(redirectTarget(path, query, REDIRECTS)).toBe(target);
  });

  it('redirects to a page in one step, and shadows no route', () => {
    for (const { path, query } of REDIRECTS) {
      const old = path.replaceAll(/:[a-z]+/gi, 'x1');
      const [target] = redirectTarget(old, query ? `?${query}=x1` : '', REDIRECTS).split(/[?#]/);
      expect(matchRoute(target, ALL_ROUTES), path).toBeDefined();
    }
    for (const { path } of ALL_ROUTES)
      expect(redirectTarget(path.replaceAll(/:[a-z]+/gi, 'x1'), '', REDIRECTS), path).toBeUndefined();
  });
});
