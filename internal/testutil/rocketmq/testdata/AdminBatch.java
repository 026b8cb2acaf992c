import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.apache.rocketmq.remoting.netty.NettyClientConfig;
import org.apache.rocketmq.remoting.netty.NettyRemotingClient;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.tools.command.MQAdminStartup;

/**
 * Runs several commands of mqadmin in one JVM. The argument is a file with one command per line: its time limit in
 * milliseconds and its arguments, separated by tabs. After the output of each command, the program prints a line with
 * the character U+0001. It interrupts commands that exceed their limit, because some never end.
 */
public class AdminBatch {
    private static final long INTERRUPT_MILLIS = 15_000;
    private static final long WAKE_MILLIS = 50;
    private static final long WARM_UP_MILLIS = 120_000;

    public static void main(String[] arguments) throws Exception {
        PrintStream out = System.out;
        System.setOut(new PrintStream(OutputStream.nullOutputStream()));
        System.setErr(System.out);
        warmUp();
        for (String line : Files.readAllLines(Path.of(arguments[0]))) {
            String[] parts = line.split("\t");
            ByteArrayOutputStream output = new ByteArrayOutputStream();
            PrintStream capture = new PrintStream(output, true, StandardCharsets.UTF_8);
            System.setOut(capture);
            System.setErr(capture);
            Commands.clear();
            String[] command = Arrays.copyOfRange(parts, 1, parts.length);
            Thread thread = new Thread(() -> MQAdminStartup.main(command), "command");
            thread.start();
            long end = System.currentTimeMillis() + Long.parseLong(parts[0]);
            while (thread.isAlive() && System.currentTimeMillis() < end) {
                thread.join(WAKE_MILLIS);
                wakeExecutors();
            }
            capture.flush();
            out.write(output.toByteArray());
            out.print("\n\u0001\n");
            out.flush();
            if (thread.isAlive()) {
                thread.interrupt();
                thread.join(INTERRUPT_MILLIS); // later output of the interrupted command is ignored
            }
        }
        System.exit(0); // threads of interrupted commands would keep the JVM alive
    }

    /**
     * Makes one call to a socket of this process. The first call of a JVM loads Netty and the JSON library. On a busy
     * machine that takes longer than the five seconds that mqadmin allows for a request.
     */
    private static void warmUp() throws Exception {
        RemotingCommand request = RemotingCommand.createRequestCommand(0, null);
        String json = "{\"code\":0,\"flag\":1,\"opaque\":" + request.getOpaque() + "}";
        byte[] header = json.getBytes(StandardCharsets.UTF_8);
        NettyClientConfig config = new NettyClientConfig();
        config.setUseTLS(false);
        config.setConnectTimeoutMillis((int) WARM_UP_MILLIS);
        NettyRemotingClient client = new NettyRemotingClient(config);
        client.start();
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            CompletableFuture<RemotingCommand> response =
                client.invoke("127.0.0.1:" + listener.getLocalPort(), request, WARM_UP_MILLIS);
            try (Socket socket = listener.accept()) {
                socket.getInputStream().read();
                DataOutputStream frame = new DataOutputStream(socket.getOutputStream());
                frame.writeInt(Integer.BYTES + header.length);
                frame.writeInt(header.length);
                frame.write(header);
                response.get();
            }
        }
    }

    /**
     * Wakes the Netty threads that report connection events. At its end, each mqadmin command waits until they stop.
     * Without this, they would notice the end only after three seconds. Waking them earlier does no harm.
     */
    private static void wakeExecutors() {
        Thread[] all = new Thread[Thread.activeCount() + 16];
        int count = Thread.enumerate(all);
        for (int i = 0; i < count; i++) {
            if (all[i].getName().startsWith("NettyEventExecutor")) {
                all[i].interrupt();
            }
        }
    }

    /** Clears mqadmin's list of commands. Each run adds all commands again, and old ones can have open connections. */
    private static class Commands extends MQAdminStartup {
        static void clear() {
            SUB_COMMANDS.clear();
        }
    }
}
