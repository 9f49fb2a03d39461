import java.util.*;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.common.Cluster;

/** A faulty assignor: the group becomes stable, and no member gets a partition. */
public class EmptyAssignor implements ConsumerPartitionAssignor {
  @Override
  public GroupAssignment assign(Cluster cluster, GroupSubscription group) {
    var assignments = new HashMap<String, Assignment>();
    for (String member : group.groupSubscription().keySet()) assignments.put(member, new Assignment(List.of()));
    return new GroupAssignment(assignments);
  }

  @Override
  public String name() {
    return "empty";
  }
}
