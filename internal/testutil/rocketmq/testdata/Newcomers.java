import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;

/**
 * Keeps starting new producers and consumers with default timeouts, and reports each one's first attempt. The clients
 * share no connections or routes. Arguments: the topic, and one or more values for namesrvAddr.
 */
public class Newcomers {
    private static final long PAUSE_MILLIS = 400;
    private static final int PRODUCERS_PER_CONSUMER = 8;
    private static final long PROMPT_SECONDS = 15;
    private static final long HEARTBEAT_SECONDS = 30;
    private static final String OK = "ok";

    public static void main(String[] arguments) throws Exception {
        String topic = arguments[0];
        for (int round = 0; ; round++) {
            for (int i = 1; i < arguments.length; i++) {
                String address = arguments[i];
                String name = topic + "-" + round + "-" + i;
                attempt("producer", name, address, () -> produce(address, topic, "p-" + name));
                if (round % PRODUCERS_PER_CONSUMER == i) {
                    attempt("consumer", name, address, () -> consume(address, topic, "c-" + name));
                }
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        }
    }

    /** Prints one line when a client starts, and the same line with the result when it has finished. */
    private static void attempt(String kind, String name, String address, Callable<String> client) {
        String line = String.join("\t", kind, name, address, Long.toString(System.currentTimeMillis()), "");
        System.out.println(line);
        new Thread(() -> {
            try {
                System.out.println(line + client.call());
            } catch (Exception e) {
                System.out.println(line + e.toString().replaceAll("\\s+", " "));
            }
        }).start();
    }

    private static String produce(String address, String topic, String name) throws Exception {
        DefaultMQProducer producer = new DefaultMQProducer(name);
        producer.setNamesrvAddr(address);
        producer.setInstanceName(name);
        try {
            producer.start();
            SendStatus status = producer.send(new Message(topic, name.getBytes())).getSendStatus();
            return status == SendStatus.SEND_OK ? OK : status.toString();
        } finally {
            producer.shutdown();
        }
    }

    private static String consume(String address, String topic, String name) throws Exception {
        CountDownLatch received = new CountDownLatch(1);
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(name);
        consumer.setNamesrvAddr(address);
        consumer.setInstanceName(name);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(topic, "*");
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            received.countDown();
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        try {
            consumer.start();
            if (received.await(PROMPT_SECONDS, TimeUnit.SECONDS)) {
                return OK;
            }
            // A consumer that rebalances during its first heartbeat cannot pull until the next one.
            return received.await(HEARTBEAT_SECONDS, TimeUnit.SECONDS) ? "late" : "received no message";
        } finally {
            consumer.shutdown();
        }
    }
}
