/* sql_functions_point.c - making a point, and the distance between two. */
#include <math.h>

#include "sql_format.h"
#include "sql_registry.h"

SCALAR(make_point) {
    out->text = sql_point_bytes(context->arena, args);
    return STATUS_OK;
}

/* The longer leg is factored out, so that no square overflows. This also rounds as PostgreSQL does,
 * which hypot would not. */
SCALAR(distance) {
    double legs[2];
    bool finite = true;
    for (size_t axis = 0; axis < 2; axis++) {
        double from = sql_point_coordinate(&args[0], axis);
        double to = sql_point_coordinate(&args[1], axis);
        legs[axis] = fabs(from - to);
        finite &= isfinite(from) && isfinite(to);
    }
    double longer = fmax(legs[0], legs[1]), ratio = fmin(legs[0], legs[1]) / longer;
    out->float8 = finite && longer > 0 ? longer * sqrt(1 + ratio * ratio) : hypot(legs[0], legs[1]);
    if (!finite || isfinite(out->float8)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                         "value out of range: overflow");
}

static const struct sql_function functions[] = {
    TYPED_ROW("point", SQL_POINT, (SQL_FLOAT8, SQL_FLOAT8), .scalar = make_point),
    TYPED_ROW("<->", SQL_FLOAT8, (SQL_POINT, SQL_POINT), .scalar = distance),
};

const struct sql_function_table sql_functions_point = {functions, ARRAY_LEN(functions)};
