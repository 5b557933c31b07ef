package main

import (
	"context"
	"encoding/json"

	"cosmossdk.io/log/v2"
	abci "github.com/cometbft/cometbft/abci/types"
	dbm "github.com/cosmos/cosmos-db"
	"github.com/cosmos/cosmos-sdk/baseapp"
	"github.com/cosmos/cosmos-sdk/client"
	"github.com/cosmos/cosmos-sdk/codec"
	"github.com/cosmos/cosmos-sdk/codec/address"
	codectypes "github.com/cosmos/cosmos-sdk/codec/types"
	"github.com/cosmos/cosmos-sdk/runtime"
	"github.com/cosmos/cosmos-sdk/std"
	storetypes "github.com/cosmos/cosmos-sdk/store/v2/types"
	sdk "github.com/cosmos/cosmos-sdk/types"
	"github.com/cosmos/cosmos-sdk/types/module"
	"github.com/cosmos/cosmos-sdk/x/auth"
	authkeeper "github.com/cosmos/cosmos-sdk/x/auth/keeper"
	authtx "github.com/cosmos/cosmos-sdk/x/auth/tx"
	authtypes "github.com/cosmos/cosmos-sdk/x/auth/types"
	"github.com/cosmos/cosmos-sdk/x/bank"
	bankkeeper "github.com/cosmos/cosmos-sdk/x/bank/keeper"
	"github.com/cosmos/cosmos-sdk/x/consensus"
	consensuskeeper "github.com/cosmos/cosmos-sdk/x/consensus/keeper"
	"github.com/cosmos/cosmos-sdk/x/slashing"
	slashingkeeper "github.com/cosmos/cosmos-sdk/x/slashing/keeper"
	"github.com/cosmos/cosmos-sdk/x/staking"
	stakingkeeper "github.com/cosmos/cosmos-sdk/x/staking/keeper"
	stakingtypes "github.com/cosmos/cosmos-sdk/x/staking/types"
	"github.com/cosmos/cosmos-sdk/x/tx/signing"
	"github.com/cosmos/cosmos-sdk/x/upgrade"
	upgradekeeper "github.com/cosmos/cosmos-sdk/x/upgrade/keeper"
	upgradetypes "github.com/cosmos/cosmos-sdk/x/upgrade/types"
	"github.com/cosmos/gogoproto/proto"
)

var (
	accountCodec   = address.NewBech32Codec(sdk.Bech32PrefixAccAddr)
	operatorCodec  = address.NewBech32Codec(sdk.Bech32PrefixValAddr)
	consensusCodec = address.NewBech32Codec(sdk.Bech32PrefixConsAddr)
	authority      = authtypes.NewModuleAddress("gov").String()
	basics         = module.NewBasicManager(
		auth.AppModuleBasic{}, bank.AppModuleBasic{}, staking.AppModuleBasic{},
		slashing.AppModuleBasic{}, upgrade.AppModuleBasic{}, consensus.AppModuleBasic{},
	)
)

func newEncoding() (*codec.ProtoCodec, client.TxConfig) {
	registry := must(codectypes.NewInterfaceRegistryWithOptions(codectypes.InterfaceRegistryOptions{
		ProtoFiles:     proto.HybridResolver,
		SigningOptions: signing.Options{AddressCodec: accountCodec, ValidatorAddressCodec: operatorCodec},
	}))
	std.RegisterInterfaces(registry)
	basics.RegisterInterfaces(registry)
	cdc := codec.NewProtoCodec(registry)
	return cdc, authtx.NewTxConfig(cdc, authtx.DefaultSignModes)
}

// newApp wires the SDK's own modules. It has no ante handler, so transactions need no signature.
// knownUpgrade is the plan that this "binary" can apply, if any.
func newApp(home, knownUpgrade string, logger log.Logger) *baseapp.BaseApp {
	cdc, txConfig := newEncoding()
	db := must(dbm.NewDB("application", dbm.GoLevelDBBackend, home))
	app := baseapp.NewBaseApp("cosmos-app", logger, db, txConfig.TxDecoder(), baseapp.SetChainID(chainID))
	app.SetInterfaceRegistry(cdc.InterfaceRegistry())
	app.SetTxEncoder(txConfig.TxEncoder())
	keys := storetypes.NewKVStoreKeys("acc", "bank", "staking", "slashing", "upgrade", "consensus")
	app.MountKVStores(keys)

	params := consensuskeeper.NewKeeper(cdc, runtime.NewKVStoreService(keys["consensus"]), authority, runtime.EventService{})
	app.SetParamStore(params.ParamsStore)
	pools := map[string][]string{
		stakingtypes.BondedPoolName:         {authtypes.Burner, authtypes.Staking},
		stakingtypes.NotBondedPoolName:      {authtypes.Burner, authtypes.Staking},
		stakingtypes.KeyRotationFeePoolName: {authtypes.Burner},
	}
	accounts := authkeeper.NewAccountKeeper(cdc, runtime.NewKVStoreService(keys["acc"]),
		authtypes.ProtoBaseAccount, pools, accountCodec, sdk.Bech32PrefixAccAddr, authority)
	coins := bankkeeper.NewBaseKeeper(cdc, runtime.NewKVStoreService(keys["bank"]), accounts, nil, authority, logger)
	stakes := stakingkeeper.NewKeeper(cdc, runtime.NewKVStoreService(keys["staking"]),
		accounts, coins, authority, operatorCodec, consensusCodec)
	slashes := slashingkeeper.NewKeeper(cdc, codec.NewLegacyAmino(), runtime.NewKVStoreService(keys["slashing"]), stakes, authority)
	stakes.SetHooks(slashes.Hooks())
	upgrades := upgradekeeper.NewKeeper(nil, runtime.NewKVStoreService(keys["upgrade"]), cdc, home, app, authority)
	if knownUpgrade != "" {
		upgrades.SetUpgradeHandler(knownUpgrade,
			func(_ context.Context, _ upgradetypes.Plan, versions module.VersionMap) (module.VersionMap, error) {
				return versions, nil
			})
	}

	modules := module.NewManager(
		auth.NewAppModule(cdc, accounts, nil),
		bank.NewAppModule(cdc, coins, accounts),
		staking.NewAppModule(cdc, stakes, accounts, coins),
		slashing.NewAppModule(cdc, slashes, accounts, coins, stakes, cdc.InterfaceRegistry()),
		upgrade.NewAppModule(upgrades, accountCodec),
		consensus.NewAppModule(cdc, params),
	)
	check(modules.RegisterServices(module.NewConfigurator(cdc, app.MsgServiceRouter(), app.GRPCQueryRouter())))
	app.SetInitChainer(func(ctx sdk.Context, request *abci.RequestInitChain) (*abci.ResponseInitChain, error) {
		var state map[string]json.RawMessage
		check(json.Unmarshal(request.AppStateBytes, &state))
		check(upgrades.SetModuleVersionMap(ctx, modules.GetVersionMap()))
		return modules.InitGenesis(ctx, cdc, state)
	})
	app.SetPreBlocker(func(ctx sdk.Context, _ *abci.RequestFinalizeBlock) (*sdk.ResponsePreBlock, error) {
		return modules.PreBlock(ctx)
	})
	app.SetBeginBlocker(modules.BeginBlock)
	app.SetEndBlocker(modules.EndBlock)
	check(app.LoadLatestVersion())
	return app
}
