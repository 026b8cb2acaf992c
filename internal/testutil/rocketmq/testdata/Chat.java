import java.nio.charset.StandardCharsets;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Sends plain, ordered and transactional messages, and prints all messages of the topic until it is killed. Arguments:
 * the name server, the topic, the name of this client, and a number of messages. The type Chat in chat.go has the details.
 */
public class Chat implements TransactionListener {
    private static final int ANSWER_MILLIS = 10_000; // time limit for a response; the default of 3 s is too short on a busy machine

    public static void main(String[] arguments) {
        try {
            send(arguments[0], arguments[1], arguments[2], Integer.parseInt(arguments[3]));
            consume(arguments[0], arguments[1], arguments[2]);
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1); // the threads of the client keep the JVM running
        }
    }

    private static void send(String nameServer, String topic, String name, int count) throws Exception {
        TransactionMQProducer producer = new TransactionMQProducer("p-" + name);
        producer.setNamesrvAddr(nameServer);
        producer.setSendMsgTimeout(ANSWER_MILLIS);
        producer.setMqClientApiTimeout(ANSWER_MILLIS);
        producer.setHeartbeatBrokerInterval(1000); // a broker asks for the outcome of a transaction only after a heartbeat
        producer.setTransactionListener(new Chat());
        producer.start();
        for (int i = 0; i < count; i++) {
            check(producer.send(message(topic, name + " plain " + i)));
            check(producer.send(message(topic, name + " ordered " + i), (queues, message, key) -> queues.get(0), null));
        }
        check(producer.sendMessageInTransaction(message(topic, name + " aborted"), LocalTransactionState.ROLLBACK_MESSAGE));
        check(producer.sendMessageInTransaction(message(topic, name + " committed"), LocalTransactionState.COMMIT_MESSAGE));
        check(producer.sendMessageInTransaction(message(topic, name + " checked"), LocalTransactionState.UNKNOW));
    }

    private static void consume(String nameServer, String topic, String name) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer("c-" + name);
        consumer.setNamesrvAddr(nameServer);
        consumer.setMqClientApiTimeout(ANSWER_MILLIS);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(topic, "*");
        consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
            for (MessageExt message : messages) {
                System.out.println("received " + body(message));
            }
            return ConsumeOrderlyStatus.SUCCESS;
        });
        consumer.start();
    }

    @Override
    public LocalTransactionState executeLocalTransaction(Message message, Object outcome) {
        return (LocalTransactionState) outcome;
    }

    @Override
    public LocalTransactionState checkLocalTransaction(MessageExt message) {
        return body(message).endsWith(" aborted") ? LocalTransactionState.ROLLBACK_MESSAGE : LocalTransactionState.COMMIT_MESSAGE;
    }

    private static Message message(String topic, String body) {
        return new Message(topic, body.getBytes(StandardCharsets.UTF_8));
    }

    private static String body(Message message) {
        return new String(message.getBody(), StandardCharsets.UTF_8);
    }

    private static void check(SendResult result) {
        if (result.getSendStatus() != SendStatus.SEND_OK) {
            throw new IllegalStateException(result.toString());
        }
    }
}
