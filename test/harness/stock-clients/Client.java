// JDBC with default settings: Client.java HOST HABIT=SQL...
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.concurrent.locks.LockSupport;
import org.postgresql.PGConnection;

public class Client {
  static void work(String url, String habit, String sql) {
    for (; ; LockSupport.parkNanos(100_000_000)) {
      try (var connection = DriverManager.getConnection(url, System.getenv("PGUSER"), System.getenv("PGPASSWORD"));
          var statement = connection.createStatement()) {
        statement.execute(sql);
        System.out.println(habit + " works");
        for (; ; LockSupport.parkNanos(50_000_000)) {
          if (habit.equals("listen")) connection.unwrap(PGConnection.class).getNotifications(0);
          else statement.execute(sql);
        }
      } catch (SQLException error) {
        System.out.println(habit + " error " + error.getMessage().replace('\n', ' '));
      }
    }
  }

  public static void main(String[] words) throws Exception {
    var url = "jdbc:postgresql://" + words[0] + "/" + System.getenv("PGDATABASE");
    for (int n = 1; n < words.length; n++) {
      var parts = words[n].split("=", 2);
      new Thread(() -> work(url, parts[0], parts[1])).start();
    }
    System.in.read();
    System.exit(0);
  }
}
