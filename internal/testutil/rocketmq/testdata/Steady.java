import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.rocketmq.client.impl.MQClientManager;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.RemotingClient;

/**
 * Sends messages to a topic continuously. The JVM options contain the address server from which the client gets its
 * name servers. Arguments: the topic, a suffix for the name of the producer group, and a folder for orders. For each new
 * file in this folder, the program sends one message to the topic with the name of the file, and tries again until it
 * succeeds. The file "stop" ends the program.
 *
 * The system property steady.poll is the time between two route queries in ms. The property steady.first names the name
 * server with which the client begins, instead of a random one from its list. steady.pause is the time between two
 * messages, and steady.timeout the time limit for a response, both in ms.
 */
public class Steady {
    private static final long PAUSE_MILLIS = Long.getLong("steady.pause", 20);
    private static final int ANSWER_MILLIS = Integer.getInteger("steady.timeout", 10_000); // the client's default of 3 s is too short on a busy machine

    public static void main(String[] arguments) throws Exception {
        String topic = arguments[0];
        Path orders = Path.of(arguments[2]);
        DefaultMQProducer producer = new DefaultMQProducer("p-" + arguments[1]);
        producer.setSendMsgTimeout(ANSWER_MILLIS);
        producer.setMqClientApiTimeout(ANSWER_MILLIS);
        producer.setPollNameServerInterval(Integer.getInteger("steady.poll", producer.getPollNameServerInterval()));
        // steady.retries is how often a failed message is repeated at another broker
        producer.setRetryTimesWhenSendFailed(Integer.getInteger("steady.retries", producer.getRetryTimesWhenSendFailed()));
        if (System.getProperty("steady.first") != null) {
            beginWith(producer, System.getProperty("steady.first"));
        }
        producer.start();
        Set<String> done = new HashSet<>();
        int sent = 0;
        int failed = 0;
        while (!Files.exists(orders.resolve("stop"))) {
            String problem = send(producer, topic);
            if (problem == null) {
                sent++;
            } else if (sent > 0) { // the first message can time out while a busy machine still loads the classes of the client
                failed++;
                System.out.println("a message failed: " + problem);
            }
            if (sent == 1) {
                System.out.println("first message sent");
            }
            for (String order : list(orders)) {
                if (!done.contains(order) && send(producer, order) == null) {
                    done.add(order);
                    System.out.println("sent to " + order);
                }
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        }
        System.out.println("result: " + sent + " sent, " + failed + " failed");
        System.exit(0);
    }

    /** Sets the client's random position in its list of name servers, so that the given one is next. */
    private static void beginWith(DefaultMQProducer producer, String nameServer) throws Exception {
        producer.setInstanceName("steady"); // with the default name, start() would create another client
        RemotingClient client = MQClientManager.getInstance().getOrCreateMQClientInstance(producer).getMQClientAPIImpl().getRemotingClient();
        List<String> all = client.getNameServerAddressList();
        Field position = client.getClass().getDeclaredField("namesrvIndex");
        position.setAccessible(true);
        ((AtomicInteger) position.get(client)).set(all.indexOf(nameServer) + all.size() - 1);
    }

    private static List<String> list(Path folder) throws Exception {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString()).collect(Collectors.toList());
        }
    }

    /** Sends one message and returns what went wrong, or null. */
    private static String send(DefaultMQProducer producer, String topic) throws InterruptedException {
        try {
            SendStatus status = producer.send(new Message(topic, "steady".getBytes(StandardCharsets.UTF_8))).getSendStatus();
            return status == SendStatus.SEND_OK ? null : status.toString();
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            return e.toString();
        }
    }
}
