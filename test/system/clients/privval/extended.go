//go:build !v0.37

package main

import (
	"bytes"
	"fmt"

	"github.com/cometbft/cometbft/types"
)

func sign(vote *types.Vote) error {
	extended := len(vote.Extension) > 0
	if _, err := types.SignAndCheckVote(vote, client, chain, extended); err != nil {
		return err
	}
	if extended {
		return vote.VerifyVoteAndExtension(chain, key)
	}
	return vote.Verify(chain, key)
}

func checkNewer() {
	for index, size := range []int{9_000, 11_000, types.MaxVoteExtensionSize} {
		vote := voteOf(int32(2+index), precommit, block(1))
		vote.Extension = bytes.Repeat([]byte{7}, size)
		check(fmt.Sprintf("extension of %d bytes", size), sign(vote))
	}
	if signer, knows := any(client).(interface{ SignBytes([]byte) ([]byte, error) }); knows {
		_, err := signer.SignBytes(types.VoteSignBytes(chain, voteOf(0, prevote, block(2)).ToProto()))
		check("a vote as raw bytes", refused(err))
	}
}
