import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;

/**
 * Consumes a topic with the gRPC client until it is killed, see traffic.go. Arguments: the gRPC address of a proxy, the
 * consumer group and the topic.
 */
public class GrpcConsumer {
    private static final Duration TIMEOUT = Duration.ofSeconds(30); // the default of 3 s is too short on a busy machine
    private static final Duration INVISIBLE = Duration.ofSeconds(10);

    public static void main(String[] arguments) throws Exception {
        String group = arguments[1];
        ClientConfiguration config = ClientConfiguration.newBuilder()
            .setEndpoints(arguments[0]).enableSsl(false).setRequestTimeout(TIMEOUT).build();
        SimpleConsumer consumer = ClientServiceProvider.loadService().newSimpleConsumerBuilder()
            .setClientConfiguration(config).setConsumerGroup(group).setAwaitDuration(Duration.ofSeconds(5))
            .setSubscriptionExpressions(Map.of(arguments[2], FilterExpression.SUB_ALL)).build();
        System.out.println("consumer ready");
        while (true) {
            try {
                for (MessageView message : consumer.receive(32, INVISIBLE)) {
                    System.out.println(group + " received " + StandardCharsets.UTF_8.decode(message.getBody()));
                    consumer.ack(message);
                }
            } catch (ClientException e) {
                System.err.println(e); // the broker delivers an unacknowledged message again
            }
        }
    }
}
