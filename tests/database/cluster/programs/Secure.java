// java Secure.java PORT CA CERTIFICATE KEY: prints the user or the SQLSTATE of four logins.
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;

public class Secure {
    static void login(String url) {
        try (Connection connection = DriverManager.getConnection(url)) {
            ResultSet rows = connection.createStatement().executeQuery("SELECT current_user");
            rows.next();
            System.out.println(rows.getString(1));
        } catch (SQLException error) {
            System.out.println(error.getSQLState());
        }
    }

    public static void main(String[] args) {
        String url = "jdbc:postgresql://127.0.0.1:" + args[0] + "/cairn?sslrootcert=" + args[1];
        login(url + "&sslmode=verify-full&user=ada&password=secret-ada");
        login(url + "&sslmode=verify-full&user=app&sslcert=" + args[2] + "&sslkey=" + args[3]);
        login(url + "&sslmode=verify-full&user=ada&password=secret-no");
        login(url + "&sslmode=disable&user=ada&password=secret-ada");
    }
}
