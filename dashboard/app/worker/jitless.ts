/**
 * Compiled validators need eval, which the policy of the page forbids: asking for it would be a violation. The setting
 * is made where zod looks for it, before any schema is defined.
 */
(globalThis as { __zod_globalConfig?: { jitless: boolean } }).__zod_globalConfig = { jitless: true };
