import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.TopicPartition;

/**
 * All Java clients of the consumer trial in one JVM. Reads the acts of case.ts from stdin and writes the events of
 * truth.ts to stdout, one JSON object a line. Exits on any unexpected error, and at the end of stdin.
 */
public class Applications {
  interface Task {
    void run() throws Exception;
  }

  static final ObjectMapper JSON = new ObjectMapper();
  static final Map<String, Member> members = new ConcurrentHashMap<>();
  static final Set<String> groups = ConcurrentHashMap.newKeySet();
  static String bootstrap;
  static Admin admin;
  static Writers writers;

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    admin = Admin.create(config());
    writers = new Writers();
    spawn(Applications::reportCommits);
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      JsonNode act = JSON.readTree(line);
      spawn(() -> {
        perform(act);
        emit(Map.of("type", "done", "id", act.get("id")));
      });
    }
    Runtime.getRuntime().halt(0);
  }

  static void perform(JsonNode act) throws Exception {
    String group = act.get("group").asText();
    String topic = group + "-" + act.path("topic").asText("in");
    String member = group + "-" + act.path("member").asText("a");
    String client = act.get("client").asText();
    // A share consumer reports its acknowledgements itself.
    if (!client.equals("share")) groups.add(group);
    switch (act.get("do").asText()) {
      case "create topic" -> {
        var replicas = new HashMap<Integer, List<Integer>>();
        for (JsonNode broker : act.get("brokers")) replicas.put(replicas.size(), List.of(broker.asInt()));
        admin.createTopics(List.of(new NewTopic(topic, replicas).configs(strings(act.path("config"))))).all().get();
      }
      case "add partitions" -> {
        var added = Collections.nCopies(act.get("to").asInt() - act.get("from").asInt(), List.of(1));
        admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(act.get("to").asInt(), added))).all().get();
      }
      case "delete records" ->
          admin.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(-1))).all().get();
      case "delete topic" -> admin.deleteTopics(List.of(topic)).all().get();
      case "delete group" -> admin.deleteConsumerGroups(List.of(group)).all().get();
      case "write" -> writers.setRate(topic, act);
      case "burst" -> writers.burst(topic, act);
      case "start" -> members.put(member, switch (client) {
        case "streams" -> new StreamsMember(group, member, act);
        case "share" -> new ShareMember(group, member, act);
        default -> new PlainMember(group, member, act);
      });
      case "commit" -> ((PlainMember) members.get(member)).requestCommit(act);
      case "change" -> members.get(member).change(act);
      case "stop" -> members.remove(member).stop();
      default -> throw new IllegalArgumentException(act.toString());
    }
  }

  static void reportCommits() throws Exception {
    for (; ; Thread.sleep(2_000)) {
      var specs = new HashMap<String, ListConsumerGroupOffsetsSpec>();
      for (String group : groups) specs.put(group, new ListConsumerGroupOffsetsSpec());
      if (specs.isEmpty()) continue;
      admin.listConsumerGroupOffsets(specs).all().get().forEach((group, commits) -> {
        var offsets = new TreeMap<String, Long>();
        commits.forEach((partition, commit) -> {
          if (commit != null) offsets.put(partition.toString(), commit.offset());
        });
        emit(Map.of("type", "commits", "group", group, "offsets", offsets));
      });
    }
  }

  static Properties config() {
    var config = new Properties();
    config.put("bootstrap.servers", bootstrap);
    config.put("enable.metrics.push", "false");
    config.put("metric.reporters", "");
    return config;
  }

  static Map<String, String> strings(JsonNode object) {
    var strings = new HashMap<String, String>();
    for (var entry : object.properties()) strings.put(entry.getKey(), entry.getValue().asText());
    return strings;
  }

  static void emit(Map<String, Object> event) {
    System.out.println(JSON.valueToTree(event).toString());
  }

  static Thread spawn(Task task) {
    var thread = new Thread(() -> {
      try {
        task.run();
      } catch (Throwable error) {
        error.printStackTrace();
        Runtime.getRuntime().halt(1);
      }
    });
    thread.start();
    return thread;
  }
}
