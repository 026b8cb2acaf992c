// Command attack brings running servers to one of their limits. It fails if a server gives a wrong response, or does not
// answer another client. test/shell/compose-test runs it against the containers of docker-compose.yml, which have
// memory limits:
//
//	go run ./test/system/attack registrations 127.0.0.1:9876 127.0.0.1:9877
//
// Without arguments, it lists the attacks.
package main
