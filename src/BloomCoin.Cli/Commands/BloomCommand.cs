using System.CommandLine;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Monitoring;
using BloomCoin.Cli.Commands.Network;
using BloomCoin.Cli.Commands.Paying;
using BloomCoin.Cli.Commands.Peers;
using BloomCoin.Cli.Commands.Queries;
using BloomCoin.Cli.Commands.Signing;
using BloomCoin.Cli.Commands.Transfer;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands;

/// <summary>The root command.</summary>
public static class BloomCommand
{
    private const string Description = """
        Queries and controls a BloomCoin node.

        Query:    status, tip, blocks, block, header, tx, mempool, phases, addresses
        Wallet:   keygen, address, balance, history, pay, order, cancel, request, send, receipt, verify
        Signers:  rekey, signers, sign, submit
        Monitor:  watch, top, events
        Peers:    peers, peer, connect, disconnect, scores, bans, ban, unban
        Blocks:   import, export, backup, payments
        Networks: network, nodes, forget, lost, resume
        Shell:    completion

        Exit codes:
          0    success
          1    rejected or not found: an invalid block or transaction, insufficient funds, a file that does not match
               the node's chain, an unreachable peer, an unknown block, no phases, no such peer or ban
          2    an invalid command line or token, a node that does not answer, a balance or history from a node that
               is not current, a file or output that cannot be read or written
          3    done, but the output could not be written: do not repeat a payment; standard error names it
          4    a payment with --no-wait is not final yet, or a change approved but not adopted yet: repeat the command
          5    a payment without --id was made before, so nothing was paid: add --id or --again to pay it anew
          130  stopped with Ctrl+C
        """;

    public static RootCommand Create(CommandContext context)
    {
        var node = new NodeOption();
        var root = new RootCommand(Description)
        {
            node,
            StatusCommand.Create(context, node),
            TipCommand.Create(context, node),
            BlocksCommand.Create(context, node),
            BlockCommand.Create(context, node),
            HeaderCommand.Create(context, node),
            TransactionCommand.Create(context, node),
            MempoolCommand.Create(context, node),
            PhasesCommand.Create(context, node),
            AddressesCommand.Create(context, node),
            WatchCommand.Create(context, node),
            TopCommand.Create(context, node),
            EventsCommand.Create(context, node),
            PeersCommand.Create(context, node),
            PeerCommand.Create(context, node),
            ConnectCommand.Create(context, node),
            DisconnectCommand.Create(context, node),
            BansCommand.Create(context, node),
            ScoresCommand.Create(context, node),
            BanCommand.Create(context, node),
            UnbanCommand.Create(context, node),
            KeygenCommand.Create(context),
            KeyAddressCommand.Create(context),
            BalanceCommand.Create(context, node),
            HistoryCommand.Create(context, node),
            PayCommand.Create(context, node),
            OrderCommands.CreateOrder(context, node),
            OrderCommands.CreateCancel(context, node),
            RequestCommand.Create(context, node),
            SendCommand.Create(context, node),
            ReceiptCommand.Create(context, node),
            VerifyCommand.Create(context),
            RekeyCommand.Create(context, node),
            DraftCommands.CreateSigners(context, node),
            SignCommand.Create(context),
            DraftCommands.CreateSubmit(context, node),
            ImportCommand.Create(context, node),
            ExportCommand.Create(context, node),
            BackupCommand.Create(context, node),
            PaymentsCommand.Create(context, node),
            NodesCommand.Create(context, node),
            ForgetCommand.Create(context, node),
            LostCommand.Create(context, node),
            ResumeCommand.Create(context, node),
            NetworkCommand.Create(context, node),
            CompletionCommand.Create(context),
        };
        HelpWithExample.AddTo(root);
        return root;
    }
}
