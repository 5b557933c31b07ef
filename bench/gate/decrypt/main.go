// Usage: decrypt LISTEN NODE
//
// Accepts a signer's encrypted privval connection on the unix socket LISTEN, as a node would on
// TCP, and passes it in the clear to the unix socket NODE, where the benchmark can time it.
package main

import (
	"io"
	"log"
	"net"
	"os"

	"github.com/cometbft/cometbft/crypto/ed25519"
	"github.com/cometbft/cometbft/p2p/conn"
)

func relay(signer net.Conn, nodePath string) error {
	defer signer.Close()
	decrypted, err := conn.MakeSecretConnection(signer, ed25519.GenPrivKey())
	if err != nil {
		return err
	}
	node, err := net.Dial("unix", nodePath)
	if err != nil {
		return err
	}
	defer node.Close()
	ended := make(chan error, 2)
	pass := func(to io.Writer, from io.Reader) {
		_, err := io.Copy(to, from)
		ended <- err
	}
	go pass(node, decrypted)
	go pass(decrypted, node)
	return <-ended
}

func main() {
	listener, err := net.Listen("unix", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	for {
		signer, err := listener.Accept()
		if err != nil {
			log.Fatal(err)
		}
		if err := relay(signer, os.Args[2]); err != nil {
			log.Print(err)
		}
	}
}
