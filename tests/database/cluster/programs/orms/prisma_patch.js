// The one change that Prisma's migrations need, because Cairn has no row-level security (final/docs/clients.md).
require("module").registerHooks({
  load(url, context, next) {
    const loaded = next(url, context);
    if (!url.endsWith("/orm-target-postgres/dist/adapter__control.mjs")) return loaded;
    return { ...loaded, source: String(loaded.source).replace("pg_catalog.row_security_active(c.oid)", "false") };
  },
});
