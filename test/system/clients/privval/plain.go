//go:build v0.37

package main

import "github.com/cometbft/cometbft/types"

func sign(vote *types.Vote) error {
	signed := vote.ToProto()
	if err := client.SignVote(chain, signed); err != nil {
		return err
	}
	vote.Signature, vote.Timestamp = signed.Signature, signed.Timestamp
	return vote.Verify(chain, key)
}

func checkNewer() {}
