-- COPY takes LF, CRLF and CR, and refuses a line end that is probably data.
CREATE TABLE t (a int, b text);
\copy t from program 'printf "a,b\r1,fig\r2,\"x\ny\"\r"' csv header
\copy t from program 'printf "3\tfig\r4\tplum"'
\copy t from program 'printf "a,b\r\n5,\"x\ry\"\r\n6,\r\n"' csv header
\copy t from program 'printf "7,fig\n8,x\ry\n"' csv
\copy t from program 'printf "7,fig\r8,x\ny\r"' csv
\copy t from program 'printf "7\tfig\n8\tx\ry\n"'
\copy t from program 'printf "7\tfig\r8\tx\ny\r"'
\copy t (b) from program 'printf "fig\n\134. \nplum\n"'
COPY (SELECT * FROM t ORDER BY a) TO stdout;
