// Package compose tests docker-compose.yml with a real broker and real clients. Run it with
// test/shell/compose-broker-test, which provides the container engine, the images and the ports, and removes the
// containers afterwards.
package compose
