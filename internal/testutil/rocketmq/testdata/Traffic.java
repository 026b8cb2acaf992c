import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.heartbeat.MessageModel;

/**
 * A producer and consumer groups that a test starts and stops, see traffic.go. Arguments: the local port on which the
 * test sends commands, the name servers, and optionally the name and the secret of a key.
 */
public class Traffic {
    private static final int TIMEOUT_MILLIS = 20_000; // the client's default of 3 s is too short on a busy machine
    private static final int PAUSE_MILLIS = 100;

    private final String nameServers;
    private final RPCHook signer;
    private final Map<String, DefaultMQPushConsumer> consumers = new HashMap<>();
    private List<String> topics = List.of(); // guarded by this

    private Traffic(String[] arguments) {
        nameServers = arguments[1];
        signer = arguments.length > 2 ? new AclClientRPCHook(new SessionCredentials(arguments[2], arguments[3])) : null;
    }

    public static void main(String[] arguments) throws Exception {
        Traffic traffic = new Traffic(arguments);
        Socket test = new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(arguments[0]));
        BufferedReader commands = new BufferedReader(new InputStreamReader(test.getInputStream(), StandardCharsets.UTF_8));
        DefaultMQProducer producer = traffic.startProducer();
        new Thread(() -> traffic.produce(producer)).start();
        System.out.println("traffic ready");
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            traffic.execute(List.of(line.split(" ")));
            System.out.println("done " + line);
        }
    }

    /** The first word of a command only identifies it. */
    private void execute(List<String> words) throws Exception {
        if (words.get(1).equals("produce")) {
            synchronized (this) {
                topics = words.subList(2, words.size());
            }
        } else if (words.get(1).equals("stop")) {
            consumers.remove(words.get(2)).shutdown();
        } else {
            consume(words.get(1), words.get(2), words.get(3));
        }
    }

    private DefaultMQProducer startProducer() throws Exception {
        DefaultMQProducer producer = new DefaultMQProducer("traffic", signer);
        producer.setNamesrvAddr(nameServers);
        producer.setSendMsgTimeout(TIMEOUT_MILLIS);
        producer.setMqClientApiTimeout(TIMEOUT_MILLIS);
        producer.setInstanceName("producer");
        producer.setPollNameServerInterval(1000); // so that it finds new queues before the consumers do
        producer.start();
        return producer;
    }

    private void produce(DefaultMQProducer producer) {
        try {
            for (int round = 0; true; round++) {
                synchronized (this) {
                    for (String topic : topics) {
                        send(producer, topic, round);
                    }
                }
                TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            }
        } catch (InterruptedException e) {
            System.out.println("failed " + e);
        }
    }

    /** Selects the queue by a key, in which case the client does not hide a failure by trying another broker. */
    private static void send(DefaultMQProducer producer, String topic, int key) {
        String body = topic + "-" + key;
        try {
            Message message = new Message(topic, body.getBytes(StandardCharsets.UTF_8));
            SendResult result = producer.send(message, (queues, m, unused) -> queues.get(key % queues.size()), null);
            if (result.getSendStatus() != SendStatus.SEND_OK) {
                throw new IllegalStateException(result.toString());
            }
            MessageQueue queue = result.getMessageQueue();
            System.out.println(String.join(" ", "sent", body, topic, queue.getBrokerName(),
                "" + queue.getQueueId(), "" + result.getQueueOffset()));
        } catch (Exception e) {
            System.out.println("failed " + body + " " + e);
        }
    }

    /** Starts a consumer with the default starting point, and waits until it has chosen its offset in every queue. */
    @SuppressWarnings("deprecation") // only the implementation knows which queues are ready
    private void consume(String mode, String group, String topic) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group, signer);
        consumer.setNamesrvAddr(nameServers);
        consumer.setMqClientApiTimeout(TIMEOUT_MILLIS);
        consumer.setInstanceName(group);
        consumer.setConsumeThreadMin(2);
        consumer.subscribe(topic, "*");
        if (mode.equals("broadcast")) {
            consumer.setMessageModel(MessageModel.BROADCASTING);
        } else if (mode.equals("pop")) {
            consumer.setClientRebalance(false);
            consumer.setPopInvisibleTime(10_000);
        }
        if (mode.equals("orderly")) {
            consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
                report(group, messages);
                return ConsumeOrderlyStatus.SUCCESS;
            });
        } else {
            consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
                report(group, messages);
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
        }
        consumer.start();
        consumers.put(group, consumer);
        Set<MessageQueue> taken = consumer.getDefaultMQPushConsumerImpl().getRebalanceImpl().getProcessQueueTable().keySet();
        while (!mode.equals("pop") && !taken.containsAll(consumer.fetchSubscribeMessageQueues(topic))) {
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        }
    }

    private static void report(String group, List<MessageExt> messages) {
        for (MessageExt message : messages) {
            System.out.println(group + " received " + new String(message.getBody(), StandardCharsets.UTF_8));
        }
    }
}
