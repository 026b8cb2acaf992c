import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;

/** Sends messages and looks up routes, as the type Probe in probe.go describes. Arguments: the name servers and the topic. */
public class Probe {
    public static void main(String[] arguments) throws Exception {
        String topic = arguments[1];
        DefaultMQProducer producer = new DefaultMQProducer("p-probe");
        producer.setNamesrvAddr(arguments[0]);
        producer.setSendMsgTimeout(10_000); // the client's default of 3 s is too short on a busy machine
        producer.start();
        repeat("send", () -> {
            SendStatus status = producer.send(new Message(topic, "probe".getBytes(StandardCharsets.UTF_8))).getSendStatus();
            return status == SendStatus.SEND_OK ? "ok" : status.toString();
        });
        AtomicInteger next = new AtomicInteger();
        repeat("look-up", () -> producer.fetchPublishMessageQueues(topic + "-" + next.getAndIncrement()).isEmpty() ? "no queues" : "ok");
        Thread.currentThread().join();
    }

    private static void repeat(String kind, Callable<String> attempt) {
        Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(() -> {
            String result;
            try {
                result = attempt.call();
            } catch (Exception e) {
                result = (e + ", caused by " + e.getCause()).replace('\n', ' ');
            }
            System.out.println(kind + " " + System.currentTimeMillis() + " " + result);
        }, 0, 250, TimeUnit.MILLISECONDS);
    }
}
