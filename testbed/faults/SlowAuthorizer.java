import java.io.IOException;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.server.authorizer.*;

/**
 * Allows everything, but keeps the request handler for each topic of a Metadata request, like an authorizer that asks
 * a remote service. The file `authorizer-delay` beside the log directory holds the milliseconds for each topic, a
 * space, and a regular expression for the slow topics. Without that file, nothing is slow.
 * The file `authorizer-peak` gets the most handlers that requests for several topics have held at once.
 */
public class SlowAuthorizer implements Authorizer {
  /** The client ids with which the testbed creates topics. They are never delayed, so that they hold no handler. */
  private static final Set<String> SET_UP_CLIENTS = Set.of("testbed", "drill");

  private Path delayFile;
  private int held;
  private int peak;

  @Override
  public void configure(Map<String, ?> configs) {
    delayFile = Path.of(configs.get("log.dirs").toString()).resolveSibling("authorizer-delay");
  }

  @Override
  public List<AuthorizationResult> authorize(AuthorizableRequestContext request, List<Action> actions) {
    boolean isSetUp = SET_UP_CLIENTS.contains(String.valueOf(request.clientId()));
    try {
      if (request.requestType() == ApiKeys.METADATA.id && !isSetUp && Files.exists(delayFile)) delay(actions);
    } catch (IOException | InterruptedException error) {
      throw new IllegalStateException(error);
    }
    return Collections.nCopies(actions.size(), AuthorizationResult.ALLOWED);
  }

  private void delay(List<Action> actions) throws IOException, InterruptedException {
    // A producer asks for only its own topic, so its requests are not counted.
    int handlers = actions.size() > 1 ? 1 : 0;
    count(handlers);
    for (Action action : actions) {
      String[] fields = Files.readString(delayFile).split(" ");
      boolean describesTopic = action.operation() == AclOperation.DESCRIBE && action.resourcePattern().resourceType() == ResourceType.TOPIC;
      if (describesTopic && action.resourcePattern().name().matches(fields[1])) Thread.sleep(Long.parseLong(fields[0]));
    }
    count(-handlers);
  }

  private synchronized void count(int handlers) throws IOException {
    held += handlers;
    if (held <= peak) return;
    peak = held;
    Path written = Files.writeString(delayFile.resolveSibling("authorizer-peak.new"), "" + peak);
    Files.move(written, delayFile.resolveSibling("authorizer-peak"), StandardCopyOption.ATOMIC_MOVE);
  }

  @Override
  public Map<Endpoint, CompletableFuture<Void>> start(AuthorizerServerInfo server) {
    Map<Endpoint, CompletableFuture<Void>> started = new HashMap<>();
    server.endpoints().forEach(endpoint -> started.put(endpoint, CompletableFuture.completedFuture(null)));
    return started;
  }

  @Override
  public Iterable<AclBinding> acls(AclBindingFilter filter) {
    return List.of();
  }

  @Override
  public List<CompletableFuture<AclCreateResult>> createAcls(AuthorizableRequestContext request, List<AclBinding> acls) {
    throw new UnsupportedOperationException("this authorizer stores no ACLs");
  }

  @Override
  public List<CompletableFuture<AclDeleteResult>> deleteAcls(AuthorizableRequestContext request, List<AclBindingFilter> filters) {
    throw new UnsupportedOperationException("this authorizer stores no ACLs");
  }

  @Override
  public void close() {}
}
