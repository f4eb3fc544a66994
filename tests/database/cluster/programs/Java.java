// What programs in Java do through JDBC. Prints what PostgreSQL answers to the same.
import java.io.StringReader;
import java.io.StringWriter;
import java.sql.*;
import java.util.Arrays;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyManager;

public class Java {
    public static void main(String[] args) throws Exception {
        // From the first time on: named statements, and values in binary.
        String url = "jdbc:postgresql://127.0.0.1:" + args[0] + "/" + args[1] + "?prepareThreshold=1";
        Connection connection = DriverManager.getConnection(url, "postgres", "");
        Statement statement = connection.createStatement();
        statement.execute("CREATE TABLE boulder (id serial PRIMARY KEY, name text, tons numeric(9,2), age bigint, height float8, wet boolean)");
        insert(connection);
        connection.setAutoCommit(false);
        readInPortions(connection);

        Savepoint savepoint = connection.setSavepoint("before");
        try {
            statement.executeUpdate("INSERT INTO boulder (id) VALUES (1)");
        } catch (SQLException error) {
            System.out.println(error.getSQLState());
        }
        connection.rollback(savepoint);
        System.out.println(statement.executeUpdate("UPDATE boulder SET name = 'u' WHERE id < 3"));
        connection.commit();

        CopyManager copy = connection.unwrap(PGConnection.class).getCopyAPI();
        StringWriter out = new StringWriter();
        System.out.println(copy.copyIn("COPY boulder (id, name) FROM STDIN CSV", new StringReader("100,x\n101,\n")));
        copy.copyOut("COPY (SELECT id, name FROM boulder WHERE id > 99 ORDER BY id) TO STDOUT", out);
        System.out.println(out.toString().replace("\n", "|"));
        connection.commit();

        ParameterMetaData parameters = connection.prepareStatement("SELECT * FROM boulder WHERE id = ? AND name = ?").getParameterMetaData();
        System.out.println(parameters.getParameterTypeName(1) + " " + parameters.getParameterTypeName(2));
        ResultSet keys = connection.getMetaData().getPrimaryKeys(null, null, "boulder");
        while (keys.next()) System.out.println(keys.getString("COLUMN_NAME"));
        connection.close();
    }

    static void insert(Connection connection) throws SQLException {
        PreparedStatement insert = connection.prepareStatement(
            "INSERT INTO boulder (name, tons, age, height, wet) VALUES (?, ?, ?, ?, ?)", Statement.RETURN_GENERATED_KEYS);
        for (int i = 0; i < 6; i++) {
            insert.setString(1, "n" + i);
            insert.setBigDecimal(2, i == 3 ? null : new java.math.BigDecimal("1." + i));
            insert.setLong(3, 1L << 40);
            insert.setDouble(4, i / 3.0);
            insert.setBoolean(5, i % 2 == 0);
            if (i > 3) {
                insert.addBatch();
                continue;
            }
            insert.executeUpdate();
            ResultSet key = insert.getGeneratedKeys();
            key.next();
            System.out.println(key.getInt("id"));
        }
        System.out.println(Arrays.toString(insert.executeBatch()));
    }

    static void readInPortions(Connection connection) throws SQLException {
        PreparedStatement select = connection.prepareStatement("SELECT * FROM boulder ORDER BY id");
        select.setFetchSize(2);
        for (int times = 0; times < 2; times++) {
            ResultSet row = select.executeQuery();
            while (row.next())
                System.out.println(row.getInt(1) + " " + row.getString(2) + " " + row.getBigDecimal(3) + " " + row.getLong(4) + " "
                    + row.getDouble(5) + " " + row.getBoolean(6));
        }
    }
}
