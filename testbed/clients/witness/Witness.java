import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;

/** Writes numbered records, and prints each outcome as a line of JSON. The caller chooses the timeouts and retries. */
class Witness {
  static final int WRITE_EVERY_MS = 250;
  /** Every record has a number that no other record of the process has. */
  static final AtomicLong numbers = new AtomicLong();

  /**
   * Writes one record at a time. Each partition needs its own producer: a broker handles a connection's requests in
   * order, so with a shared producer one stalled partition would stall the others.
   */
  static void produce(Producer<String, String> producer, TopicPartition partition) {
    while (true) {
      send(producer, partition, "write").join();
      pause(WRITE_EVERY_MS);
    }
  }

  static CompletableFuture<Void> send(Producer<String, String> producer, TopicPartition partition, String type) {
    long number = numbers.incrementAndGet();
    long sentAt = System.currentTimeMillis();
    CompletableFuture<Void> done = new CompletableFuture<>();
    ProducerRecord<String, String> record = new ProducerRecord<>(partition.topic(), partition.partition(), null, "" + number);
    producer.send(record, (written, error) -> {
      String outcome = error == null ? "\"offset\":" + written.offset() : errorOf(error);
      report(type, "\"stream\":\"" + partition + "\",\"number\":" + number + "," + times(sentAt) + "," + outcome);
      done.complete(null);
    });
    return done;
  }

  static String times(long sentAt) {
    return "\"sentAt\":" + sentAt + ",\"doneAt\":" + System.currentTimeMillis();
  }

  static String errorOf(Throwable error) {
    Throwable cause = error instanceof ExecutionException ? error.getCause() : error;
    return "\"error\":\"" + cause.getClass().getSimpleName() + "\"";
  }

  static void report(String type, String fields) {
    System.out.println("{\"type\":\"" + type + "\"," + fields + "}");
  }

  static void pause(int ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    }
  }
}
