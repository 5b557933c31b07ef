// A small Cosmos SDK chain with staking, slashing and upgrades, for tests on loopback.
//
//	cosmos-app node -home DIR -name NAME -rpc PORT -p2p PORT -peer NAME -peer-p2p PORT -genesis SECONDS [-upgrade PLAN]
//	cosmos-app unjail NAME           prints the transaction in hex
//	cosmos-app plan NAME HEIGHT      likewise
package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"cosmossdk.io/log/v2"
	"github.com/cometbft/cometbft/config"
	cmtlog "github.com/cometbft/cometbft/libs/log"
	"github.com/cometbft/cometbft/node"
	"github.com/cometbft/cometbft/p2p"
	"github.com/cometbft/cometbft/privval"
	"github.com/cometbft/cometbft/proxy"
	cmttypes "github.com/cometbft/cometbft/types"
	"github.com/cosmos/cosmos-sdk/server"
	sdk "github.com/cosmos/cosmos-sdk/types"
	slashingtypes "github.com/cosmos/cosmos-sdk/x/slashing/types"
	upgradetypes "github.com/cosmos/cosmos-sdk/x/upgrade/types"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func nodeKeyOf(name string) *p2p.NodeKey {
	return &p2p.NodeKey{PrivKey: deriveKey("node", name)}
}

// runNode runs until its standard input closes, so that it never outlives the test.
func runNode(args []string) {
	flags := flag.NewFlagSet("node", flag.ExitOnError)
	home := flags.String("home", "", "data directory")
	name := flags.String("name", "", "validator")
	rpcPort := flags.Int("rpc", 0, "RPC port")
	p2pPort := flags.Int("p2p", 0, "P2P port")
	peer := flags.String("peer", "", "the other validator")
	peerPort := flags.Int("peer-p2p", 0, "its P2P port")
	start := flags.Int64("genesis", 0, "genesis time in Unix seconds")
	knownUpgrade := flags.String("upgrade", "", "the plan that this node can apply")
	check(flags.Parse(args))

	settings := config.DefaultConfig().SetRoot(*home)
	config.EnsureRoot(*home)
	settings.RPC.ListenAddress = fmt.Sprintf("tcp://127.0.0.1:%d", *rpcPort)
	settings.P2P.ListenAddress = fmt.Sprintf("tcp://127.0.0.1:%d", *p2pPort)
	settings.P2P.PersistentPeers = fmt.Sprintf("%s@127.0.0.1:%d", nodeKeyOf(*peer).ID(), *peerPort)
	settings.P2P.PexReactor = false
	settings.P2P.AddrBookStrict = false
	settings.P2P.AllowDuplicateIP = true
	settings.P2P.FlushThrottleTimeout = 10 * time.Millisecond
	settings.Consensus.PeerGossipSleepDuration = 20 * time.Millisecond
	settings.Consensus.TimeoutPropose = 500 * time.Millisecond
	settings.Consensus.TimeoutCommit = 500 * time.Millisecond

	keyFile, stateFile := settings.PrivValidatorKeyFile(), settings.PrivValidatorStateFile()
	if _, err := os.Stat(keyFile); err != nil {
		privval.NewFilePV(deriveKey("consensus", *name), keyFile, stateFile).Save()
	}
	app := newApp(*home, *knownUpgrade, log.NewNopLogger())
	check(must(node.NewNode(
		settings,
		privval.LoadFilePV(keyFile, stateFile),
		nodeKeyOf(*name),
		proxy.NewLocalClientCreator(server.NewCometABCIWrapper(app)),
		func() (*cmttypes.GenesisDoc, error) { return newGenesis(time.Unix(*start, 0).UTC()) },
		config.DefaultDBProvider,
		node.DefaultMetricsProvider(settings.Instrumentation),
		cmtlog.NewFilter(cmtlog.NewTMLogger(os.Stderr), cmtlog.AllowError()),
	)).Start())
	must(io.Copy(io.Discard, os.Stdin))
}

func printTransaction(message sdk.Msg) {
	_, txConfig := newEncoding()
	builder := txConfig.NewTxBuilder()
	check(builder.SetMsgs(message))
	fmt.Printf("%X\n", must(txConfig.TxEncoder()(builder.GetTx())))
}

func main() {
	switch args := os.Args[1:]; {
	case len(args) > 0 && args[0] == "node":
		runNode(args[1:])
	case len(args) == 2 && args[0] == "unjail":
		printTransaction(slashingtypes.NewMsgUnjail(operatorOf(args[1]).String()))
	case len(args) == 3 && args[0] == "plan":
		plan := upgradetypes.Plan{Name: args[1], Height: must(strconv.ParseInt(args[2], 10, 64))}
		printTransaction(&upgradetypes.MsgSoftwareUpgrade{Authority: authority, Plan: plan})
	default:
		fmt.Fprintln(os.Stderr, "usage: cosmos-app node FLAGS | unjail NAME | plan NAME HEIGHT")
		os.Exit(2)
	}
}
