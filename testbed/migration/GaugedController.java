import java.lang.management.ManagementFactory;
import java.nio.file.*;
import javax.management.*;

/** Runs Kafka, and copies two gauges to the file "gauges" beside its config, which saves a JMX port and a client's JVM. */
public class GaugedController {
  public static void main(String[] args) throws Exception {
    Thread copier = new Thread(() -> copyGauges(Path.of(args[0]).resolveSibling("gauges")));
    copier.setDaemon(true);
    copier.start();
    Class.forName("kafka.Kafka").getMethod("main", String[].class).invoke(null, (Object) args);
  }

  static void copyGauges(Path file) {
    try {
      while (true) {
        Thread.sleep(200);
        String text = gauge("ActiveControllerCount") + " " + gauge("ZkMigrationState");
        Files.move(Files.writeString(file.resolveSibling("gauges.new"), text), file, StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (Exception error) {
      // Stale gauges would pass for the truth.
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  static Object gauge(String name) {
    try {
      ObjectName bean = new ObjectName("kafka.controller:type=KafkaController,name=" + name);
      return ManagementFactory.getPlatformMBeanServer().getAttribute(bean, "Value");
    } catch (JMException notRegistered) {
      return "absent";
    }
  }
}
