import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;

/**
 * Sends messages to a topic and consumes them with the gRPC client. Arguments: the gRPC address of a proxy, the topic, a
 * name for the consumer group, and the number of messages. The exit code is 0 if all messages were consumed.
 */
public class GrpcMessages {
    private static final long CONSUME_MILLIS = 60_000;
    private static final Duration ANSWER = Duration.ofSeconds(30); // time limit for a response; the default of 3 s is too short on a busy machine

    public static void main(String[] arguments) {
        try {
            int missing = exchange(arguments[0], arguments[1], arguments[2], Integer.parseInt(arguments[3]));
            System.out.println(missing == 0 ? "all consumed" : missing + " messages were not consumed");
            System.exit(missing == 0 ? 0 : 1);
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1); // the threads of the client keep the JVM running
        }
    }

    /** Returns the number of messages that were sent, but not consumed. */
    private static int exchange(String proxy, String topic, String name, int count) throws Exception {
        ClientServiceProvider clients = ClientServiceProvider.loadService();
        ClientConfiguration config = ClientConfiguration.newBuilder().setEndpoints(proxy).enableSsl(false).setRequestTimeout(ANSWER).build();
        Producer producer = clients.newProducerBuilder().setClientConfiguration(config).setTopics(topic).build();
        Set<String> missing = new HashSet<>();
        for (int i = 0; i < count; i++) {
            String body = name + "-" + i;
            producer.send(clients.newMessageBuilder().setTopic(topic).setBody(body.getBytes(StandardCharsets.UTF_8)).build());
            missing.add(body);
        }
        System.out.println("all sent");
        SimpleConsumer consumer = clients.newSimpleConsumerBuilder().setClientConfiguration(config).setConsumerGroup("c-" + name)
            .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL)).setAwaitDuration(Duration.ofSeconds(5)).build();
        long end = System.currentTimeMillis() + CONSUME_MILLIS;
        while (!missing.isEmpty() && System.currentTimeMillis() < end) {
            for (MessageView message : consumer.receive(16, ANSWER)) {
                consumer.ack(message);
                missing.remove(StandardCharsets.UTF_8.decode(message.getBody()).toString());
            }
        }
        return missing.size();
    }
}
