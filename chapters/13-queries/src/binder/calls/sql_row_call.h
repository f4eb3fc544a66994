/* sql_row_call.h - lets stored code evaluate a call that may return a row, as SELECT * FROM f(). */
#ifndef CAIRN_SQL_ROW_CALL_H
#define CAIRN_SQL_ROW_CALL_H

/* Under this alias, a NULL row yields no row instead of a row of NULLs. If the function returns a
 * scalar, the alias names the only column. */
#define SQL_ROW_CALL_ALIAS "?call?"

#endif
