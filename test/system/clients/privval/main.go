// The node's side of the privval socket, by CometBFT's own client. It prints one line for each check.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/cometbft/cometbft/crypto"
	"github.com/cometbft/cometbft/libs/log"
	"github.com/cometbft/cometbft/privval"
	"github.com/cometbft/cometbft/types"
)

const (
	chain     = "c"
	prevote   = 1
	precommit = 2
)

var (
	client *privval.SignerClient
	key    crypto.PubKey
)

func check(name string, err error) {
	if err != nil {
		fmt.Printf("failed %s: %v\n", name, err)
	} else {
		fmt.Printf("ok %s\n", name)
	}
}

// A refusal must come in the protocol. A dropped connection would hold up the next vote.
func refused(err error) error {
	var refusal *privval.RemoteSignerError
	if errors.As(err, &refusal) {
		return nil
	}
	return fmt.Errorf("expected a refusal, got %v", err)
}

func block(fill byte) types.BlockID {
	hash := bytes.Repeat([]byte{fill}, 32)
	return types.BlockID{Hash: hash, PartSetHeader: types.PartSetHeader{Total: 1, Hash: hash}}
}

func voteOf(round int32, step int, id types.BlockID) *types.Vote {
	vote := &types.Vote{Type: prevote, Height: 5, Round: round, BlockID: id, Timestamp: time.Now().UTC(), ValidatorAddress: key.Address()}
	if step == precommit {
		vote.Type = precommit
	}
	return vote
}

func propose(round int32, id types.BlockID) error {
	proposal := (&types.Proposal{Type: 32, Height: 5, Round: round, POLRound: -1, BlockID: id, Timestamp: time.Now().UTC()}).ToProto()
	if err := client.SignProposal(chain, proposal); err != nil {
		return err
	}
	if !key.VerifySignature(types.ProposalSignBytes(chain, proposal), proposal.Signature) {
		return errors.New("wrong signature")
	}
	return nil
}

func main() {
	endpoint, err := privval.NewSignerListener("unix://"+os.Args[1], log.NewNopLogger())
	if err == nil {
		client, err = privval.NewSignerClient(endpoint, chain)
	}
	if err == nil {
		err = client.WaitForConnection(time.Minute)
	}
	if err == nil {
		key, err = client.GetPubKey()
	}
	check("public key", err)
	if err != nil {
		return
	}
	check("proposal", propose(0, block(1)))
	check("second proposal", refused(propose(0, block(2))))
	check("prevote", sign(voteOf(0, prevote, block(1))))
	check("the same prevote, later", sign(voteOf(0, prevote, block(1))))
	check("prevote for another block", refused(sign(voteOf(0, prevote, block(2)))))
	check("precommit", sign(voteOf(0, precommit, block(1))))
	check("precommit for nil", sign(voteOf(1, precommit, types.BlockID{})))
	check("an earlier round", refused(sign(voteOf(0, precommit, block(1)))))
	checkNewer()
	check("a vote after all that", sign(voteOf(9, prevote, block(1))))
}
