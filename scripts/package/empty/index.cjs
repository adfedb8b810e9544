// Exports nothing on purpose: see "Overrides" in CONTRIBUTING.md.
module.exports = {};
