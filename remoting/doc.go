// Package remoting is a server and a client for the RocketMQ remoting protocol over TCP. It knows frames, connections and
// queues, but not the meaning of request codes. Package protocol encodes and decodes the frames.
//
// # How a request is served
//
//  1. Each connection has a goroutine that reads. It decodes all frames that have arrived, and looks up the [Processor] for
//     each request code. After 50 to 300 ms without traffic, a new goroutine takes over, with a small stack and a
//     small buffer.
//  2. If the processor has an [Inline] function that can answer now, the response is written before the next read.
//  3. Requests with Processor.Query need current data. If the data is not current, those that Processor.Early does not
//     answer wait together until ServerConfig.Refresh has made it current. Another goroutine then answers them
//     with their Inline functions, and sends the responses with one write.
//  4. All other requests go to the [Pool] of their processor, where a [Handler] executes them.
//
// Answers are sent in the order in which they are ready. One-way requests are executed but not answered. A malformed
// frame ends the connection. Requests with Processor.Ordered run one after another if they come from the same
// connection.
//
// # Events
//
// OnEvent gets Connected before anything is read, and exactly one other [EventKind] at the end. When that last event
// comes, all requests of the connection with Processor.Ordered are done, and none will start. Other requests may still
// be running. A connection that Wrap refuses has no events, nor has one that is accepted while the server stops.
//
// # Limits
//
// The server limits how much memory and how many connections clients can use:
//
//   - The server stops reading from a connection that has too many unanswered requests or unsent answers.
//   - Large requests take turns, so that many at once do not exceed ServerConfig.Memory.
//   - A connection ends if a frame takes longer than the idle timeout to arrive, or a response is not read for 30 s.
//   - If requests and answers need more than ServerConfig.Memory, the slowest connections are closed.
//   - If MaxConns connections are open, an old one is closed for each new one.
//
// # Concurrency
//
// All exported methods may be called from any goroutine. No lock is held while a handler or OnEvent runs. Close and
// Shutdown wait for all handlers. Therefore, a handler must return when its context ends, and must not call Close or
// Shutdown.
package remoting
