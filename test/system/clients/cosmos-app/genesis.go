package main

import (
	"encoding/json"
	"time"

	"cosmossdk.io/math"
	"github.com/cometbft/cometbft/crypto/ed25519"
	cmttypes "github.com/cometbft/cometbft/types"
	cryptocodec "github.com/cosmos/cosmos-sdk/crypto/codec"
	sdk "github.com/cosmos/cosmos-sdk/types"
	authtypes "github.com/cosmos/cosmos-sdk/x/auth/types"
	banktypes "github.com/cosmos/cosmos-sdk/x/bank/types"
	slashingtypes "github.com/cosmos/cosmos-sdk/x/slashing/types"
	stakingtypes "github.com/cosmos/cosmos-sdk/x/staking/types"
)

const chainID = "baton-sdk-1"

// The set has two seats. Anchor makes blocks alone, and Birch waits outside.
var validators = []struct {
	name, moniker string
	power         int64
}{
	{"anchor", "Anchor", 900},
	{"amber", "Amber Staking", 50},
	{"birch", "Birch Staking", 10},
}

// Every key follows from a name, so each node computes the same genesis.
func deriveKey(purpose, name string) ed25519.PrivKey {
	return ed25519.GenPrivKeyFromSecret([]byte(purpose + " " + name))
}

func operatorOf(name string) sdk.ValAddress {
	return sdk.ValAddress(deriveKey("account", name).PubKey().Address())
}

func newGenesis(start time.Time) (*cmttypes.GenesisDoc, error) {
	cdc, _ := newEncoding()
	stakes := stakingtypes.DefaultGenesisState()
	stakes.Params.MaxValidators = 2
	total := math.ZeroInt()
	for _, entry := range validators {
		operator := operatorOf(entry.name)
		key := must(cryptocodec.FromCmtPubKeyInterface(deriveKey("consensus", entry.name).PubKey()))
		validator := must(stakingtypes.NewValidator(operator.String(), key, stakingtypes.Description{Moniker: entry.moniker}))
		tokens := sdk.TokensFromConsensusPower(entry.power, sdk.DefaultPowerReduction)
		validator, shares := validator.AddTokensFromDel(tokens)
		stakes.Validators = append(stakes.Validators, validator)
		stakes.Delegations = append(stakes.Delegations,
			stakingtypes.NewDelegation(sdk.AccAddress(operator).String(), operator.String(), shares))
		total = total.Add(tokens)
	}
	coins := banktypes.DefaultGenesisState()
	coins.Balances = []banktypes.Balance{{
		Address: authtypes.NewModuleAddress(stakingtypes.NotBondedPoolName).String(),
		Coins:   sdk.NewCoins(sdk.NewCoin(sdk.DefaultBondDenom, total)),
	}}
	slashes := slashingtypes.DefaultGenesisState()
	slashes.Params.SignedBlocksWindow = 120
	slashes.Params.MinSignedPerWindow = math.LegacyNewDecWithPrec(25, 2)
	slashes.Params.DowntimeJailDuration = 10 * time.Second

	state := basics.DefaultGenesis(cdc)
	state[stakingtypes.ModuleName] = cdc.MustMarshalJSON(stakes)
	state[banktypes.ModuleName] = cdc.MustMarshalJSON(coins)
	state[slashingtypes.ModuleName] = cdc.MustMarshalJSON(slashes)
	genesis := &cmttypes.GenesisDoc{ChainID: chainID, GenesisTime: start, AppState: must(json.Marshal(state))}
	return genesis, genesis.ValidateAndComplete()
}
