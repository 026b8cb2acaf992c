import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.header.QueryConsumerOffsetRequestHeader;

/**
 * Makes sends coincide with the rebalance in which consumers take the queues of a new broker, see ledger.go.
 * Arguments: the name servers, the name of the new broker, the path of a file, and the topics. Each topic has a
 * consumer group of the same name, which gets a second consumer when the file exists.
 */
public class NewQueues implements RPCHook {
    private static final int QUEUES = 8; // per topic and broker
    private static final int TIMEOUT_MILLIS = 60_000; // a consumer's offset query also waits for the sends
    private static final int POLL_MILLIS = 100;

    private final String nameServers;
    private final String newBroker;
    private final List<String> topics;
    private final DefaultMQProducer producer = new DefaultMQProducer("new-queues");
    private final AtomicInteger sequence = new AtomicInteger();

    public static void main(String[] arguments) throws Exception {
        NewQueues clients = new NewQueues(arguments);
        for (DefaultMQPushConsumer consumer : clients.startConsumers("first")) {
            while (assignedQueues(consumer) < QUEUES) {
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
        }
        System.out.println("consumers ready");
        while (!Files.exists(Path.of(arguments[2]))) {
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        // Queues are allocated in the order of client IDs and broker names, so these consumers take the new ones.
        clients.startConsumers("second");
    }

    private NewQueues(String[] arguments) throws Exception {
        nameServers = arguments[0];
        newBroker = arguments[1];
        topics = Arrays.asList(arguments).subList(3, arguments.length);
        producer.setNamesrvAddr(nameServers);
        producer.setSendMsgTimeout(TIMEOUT_MILLIS);
        producer.setMqClientApiTimeout(TIMEOUT_MILLIS);
        producer.setRetryTimesWhenSendFailed(0);
        producer.start();
    }

    private List<DefaultMQPushConsumer> startConsumers(String instance) throws Exception {
        List<DefaultMQPushConsumer> consumers = new ArrayList<>();
        for (String topic : topics) {
            // The consumer keeps the default starting point, CONSUME_FROM_LAST_OFFSET.
            DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(topic, this);
            consumer.setNamesrvAddr(nameServers);
            // The client ID begins with an IP address. The default one changes when another test adds an interface.
            consumer.setClientIP("127.0.0.1");
            consumer.setInstanceName(instance);
            consumer.setMqClientApiTimeout(TIMEOUT_MILLIS);
            consumer.setPollNameServerInterval(1000);
            consumer.setConsumeThreadMin(1); // keeps the messages of a queue in order
            consumer.setConsumeThreadMax(1);
            consumer.subscribe(topic, "*");
            consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
                System.out.println("received " + new String(messages.get(0).getBody(), StandardCharsets.UTF_8));
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
            consumer.start();
            consumers.add(consumer);
        }
        return consumers;
    }

    private static long assignedQueues(DefaultMQPushConsumer consumer) {
        return consumer.getDefaultMQPushConsumerImpl().getRebalanceImpl().getProcessQueueTable().keySet().stream()
            .filter(queue -> queue.getTopic().equals(consumer.getConsumerGroup())).count();
    }

    @Override
    public void doBeforeRequest(String address, RemotingCommand request) {}

    /**
     * Sends at the worst moment: after the new broker has responded to a consumer's offset query, and before the
     * consumer acts on the response.
     */
    @Override
    public void doAfterResponse(String address, RemotingCommand request, RemotingCommand response) {
        if (!(request.readCustomHeader() instanceof QueryConsumerOffsetRequestHeader)) {
            return;
        }
        QueryConsumerOffsetRequestHeader query = (QueryConsumerOffsetRequestHeader) request.readCustomHeader();
        if (newBroker.equals(query.getBrokerName()) && topics.contains(query.getTopic())) {
            sendToWritableQueues(query.getTopic());
        }
    }

    /** Refreshes the producer's route, and sends enough messages to reach every queue that the route allows. */
    private void sendToWritableQueues(String topic) {
        producer.getDefaultMQProducerImpl().getMqClientFactory().updateTopicRouteInfoFromNameServer(topic);
        for (int i = 0; i < 2 * QUEUES; i++) {
            String body = "message-" + sequence.incrementAndGet();
            try {
                SendResult result = producer.send(new Message(topic, body.getBytes(StandardCharsets.UTF_8)));
                if (result.getSendStatus() != SendStatus.SEND_OK) {
                    throw new IllegalStateException(result.toString());
                }
                System.out.println(String.join(" ", "sent", body, topic, result.getMessageQueue().getBrokerName(),
                    "" + result.getMessageQueue().getQueueId(), "" + result.getQueueOffset()));
            } catch (Exception e) {
                System.out.println("failed " + body + " " + e);
            }
        }
    }
}
