/**
 * Compiled validators need eval, which the page's policy forbids, so even probing for it would be a
 * violation. This sets zod's global option before any schema is defined.
 */
(globalThis as { __zod_globalConfig?: { jitless: boolean } }).__zod_globalConfig = { jitless: true };
