import com.sun.management.ThreadMXBean;
import com.sun.tools.attach.VirtualMachine;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.util.Arrays;
import java.util.Scanner;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * Attaches to the broker whose pid is the argument, and prints a number of bytes for each line of input. For
 * "allocated", that is what the threads that serve requests have allocated so far. For "live", it is the used heap
 * after a full collection.
 */
public class HeapMeter {
  private static final String SERVING = ".*(request-handler|network-thread|group-coordinator).*";

  public static void main(String[] args) throws Exception {
    var url = new JMXServiceURL(VirtualMachine.attach(args[0]).startLocalManagementAgent());
    var broker = JMXConnectorFactory.connect(url).getMBeanServerConnection();
    var threads = ManagementFactory.getPlatformMXBean(broker, ThreadMXBean.class);
    var memory = ManagementFactory.getPlatformMXBean(broker, MemoryMXBean.class);
    long[] serving =
        Arrays.stream(threads.getThreadInfo(threads.getAllThreadIds()))
            .filter(thread -> thread != null && thread.getThreadName().matches(SERVING))
            .mapToLong(thread -> thread.getThreadId())
            .toArray();
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      if (input.nextLine().equals("live")) {
        memory.gc();
        System.out.println(memory.getHeapMemoryUsage().getUsed());
      } else {
        System.out.println(Arrays.stream(threads.getThreadAllocatedBytes(serving)).sum());
      }
    }
  }
}
