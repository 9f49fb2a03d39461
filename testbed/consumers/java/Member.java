import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.*;
import java.util.concurrent.locks.LockSupport;

/** One instance of an application. `Behaviour` in case.ts describes the fields that it follows. */
abstract class Member {
  protected volatile JsonNode behaviour;

  Member(JsonNode act) {
    behaviour = act;
  }

  protected static List<String> topicsOf(String group, JsonNode act) {
    var topics = new ArrayList<String>();
    for (JsonNode topic : act.path("topics")) topics.add(group + "-" + topic.asText());
    return topics.isEmpty() ? List.of(group + "-in") : topics;
  }

  void change(JsonNode act) {
    behaviour = ((ObjectNode) behaviour).deepCopy().setAll((ObjectNode) act);
  }

  protected void process(String value) {
    while (behaviour.path("hangs").asBoolean()) LockSupport.parkNanos(1_000_000_000L);
    Applications.emit(Map.of("type", "read", "id", Long.parseLong(value)));
  }

  abstract void stop() throws Exception;
}
