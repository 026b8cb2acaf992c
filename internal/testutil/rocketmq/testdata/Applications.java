import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.rocketmq.acl.common.*;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.*;
import org.apache.rocketmq.remoting.RPCHook;

/** Runs a new producer and consumer for each of the files 1, 2, ... in a directory. See applications.go. */
public class Applications {
    public static void main(String[] args) throws Exception {
        System.setProperty("rocketmq.client.rebalance.waitInterval", "1000");
        for (int run = 1; ; run++) {
            Path file = Path.of(args[0], String.valueOf(run));
            while (!Files.exists(file)) {
                Thread.sleep(20);
            }
            String failure = "";
            try {
                new Applications("run" + run, Files.readAllLines(file)).run();
            } catch (Exception e) {
                failure = (e + ", caused by " + e.getCause()).replace('\n', ' ');
            }
            System.out.println("result " + run + ":" + failure);
        }
    }

    final String name, nameServers, topic, namespace;
    final RPCHook signer;
    final boolean isOrdered, usesVIP;
    final Set<String> pending = ConcurrentHashMap.newKeySet();
    final Set<MessageQueue> used = new HashSet<>();

    Applications(String name, List<String> lines) {
        this.name = name;
        nameServers = lines.get(0);
        topic = lines.get(1);
        namespace = lines.get(2);
        signer = lines.get(3).isEmpty() ? null : new AclClientRPCHook(new SessionCredentials(lines.get(3), lines.get(4)));
        isOrdered = Boolean.parseBoolean(lines.get(5));
        usesVIP = Boolean.parseBoolean(lines.get(6));
    }

    void configure(ClientConfig client) {
        client.setNamesrvAddr(nameServers);
        client.setInstanceName(name);
        client.setVipChannelEnabled(usesVIP);
        client.setHeartbeatBrokerInterval(1000); // a consumer skips its first heartbeat if another one is running
        client.setMqClientApiTimeout(20_000);
        if (!namespace.isEmpty()) {
            client.setNamespace(namespace);
        }
    }

    void run() throws Exception {
        DefaultMQProducer producer = new DefaultMQProducer(name, signer);
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(signer);
        try {
            produce(producer);
            consume(consumer);
        } finally {
            new Thread(() -> { // this can take seconds
                consumer.shutdown();
                producer.shutdown();
            }).start();
        }
    }

    void produce(DefaultMQProducer producer) throws Exception {
        configure(producer);
        producer.setSendMsgTimeout(20_000);
        producer.start();
        MessageQueueSelector byKey = (queues, message, key) -> queues.get((Integer) key % queues.size());
        for (int key = 0; key < 16; key++) {
            String body = name + " " + key;
            Message message = new Message(topic, body.getBytes());
            SendResult sent = isOrdered ? producer.send(message, byKey, key) : producer.send(message);
            if (sent.getSendStatus() != SendStatus.SEND_OK) {
                throw new IllegalStateException(sent.toString());
            }
            pending.add(body);
            used.add(sent.getMessageQueue());
        }
    }

    void consume(DefaultMQPushConsumer consumer) throws Exception {
        CountDownLatch received = new CountDownLatch(pending.size());
        configure(consumer);
        consumer.setConsumerGroup(name);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(topic, "*");
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            for (MessageExt message : messages) {
                if (pending.remove(new String(message.getBody()))) {
                    received.countDown();
                }
            }
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
        used.removeAll(consumer.fetchSubscribeMessageQueues(topic));
        if (!used.isEmpty()) {
            throw new IllegalStateException("the consumer ignores " + used.size() + " queues with messages");
        }
        if (!received.await(45, TimeUnit.SECONDS)) {
            throw new TimeoutException(pending.size() + " messages did not arrive");
        }
    }
}
